// The kinds of API object, and what is known of each without knowing its fields.
//
// A Kind is what a stored object is filed under, beside its namespace and name. Everything that
// does not care which kind it holds (the store, the door, the reports) works through the functions
// here.
//
// See: docs/lifecycle/objects.md#ptahschema, docs/lifecycle/objects.md#pod-evidence.

#ifndef LIFECYCLE_API_KIND_H_
#define LIFECYCLE_API_KIND_H_

#include <array>
#include <compare>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace google::protobuf {
class Descriptor;
class Message;
}  // namespace google::protobuf

namespace lifecycle::api {

class ConfigMap;
class Job;
class Lease;
class LimitRange;
class ObjectMeta;
class Pod;
class PriorityClass;
class PtahMigration;
class PtahMigrationApproval;
class PtahMigrationPlan;
class PtahMigrationRunAcknowledgment;
class PtahRealm;
class PtahSchema;
class PtahSchemaApproval;
class PtahSchemaPlan;
class PtahSchemaPlanChunk;
class RuntimeClass;
class ServiceAccount;

enum class Kind {
  kPtahSchema,
  kPtahMigration,
  kPtahSchemaPlan,
  kPtahSchemaPlanChunk,
  kPtahMigrationPlan,
  kPtahSchemaApproval,
  kPtahMigrationApproval,
  kPtahRealm,
  kPtahMigrationRunAcknowledgment,
  kConfigMap,
  kLease,
  kJob,
  kPod,
  kServiceAccount,
  kLimitRange,
  kRuntimeClass,
  kPriorityClass,
};

inline constexpr std::array<Kind, 17> kAllKinds = {Kind::kPtahSchema,
                                                   Kind::kPtahMigration,
                                                   Kind::kPtahSchemaPlan,
                                                   Kind::kPtahSchemaPlanChunk,
                                                   Kind::kPtahMigrationPlan,
                                                   Kind::kPtahSchemaApproval,
                                                   Kind::kPtahMigrationApproval,
                                                   Kind::kPtahRealm,
                                                   Kind::kPtahMigrationRunAcknowledgment,
                                                   Kind::kConfigMap,
                                                   Kind::kLease,
                                                   Kind::kJob,
                                                   Kind::kPod,
                                                   Kind::kServiceAccount,
                                                   Kind::kLimitRange,
                                                   Kind::kRuntimeClass,
                                                   Kind::kPriorityClass};

// What is asked of a kind without looking at its objects' fields.
struct KindTraits {
  bool has_status = false;  // Its status is a resource of its own.
  bool namespaced = true;
  bool shapes_pods = false;
};

// How many kinds a program may add to these.
inline constexpr size_t kOtherKindsMax = 8;
// The kind that the program's own type with this number has, from 0. The program says so where it
// declares the type, with STOPGAP_OTHER_KIND, and adds it at its start, with AddKind.
constexpr Kind OtherKind(size_t number) { return static_cast<Kind>(kAllKinds.size() + number); }

// Returns kAllKinds and those that the program has added.
std::vector<Kind> KnownKinds();

// Returns the kind as Kubernetes spells it, such as "PtahSchema".
const char* KindName(Kind kind);
// Inverse of KindName; nullopt for any other text.
std::optional<Kind> KindByName(absl::string_view name);
// Returns the group and version, such as "operator.ptah.run/v1alpha1" or "v1".
const char* ApiVersionOf(Kind kind);
// True when the kind's status is a resource of its own; for the others the server knows no /status.
bool HasStatusSubresource(Kind kind);
// False for PtahRealm and for the cluster's classes: their objects have no namespace.
bool IsNamespaced(Kind kind);
// True for the kinds of the group operator.ptah.run, false for Kubernetes' own.
bool IsCustom(Kind kind);
// True for what shapes a Pod at its admission, and what an admission snapshot binds therefore, by
// UID and version (docs/lifecycle/objects.md#admission-snapshot).
bool ShapesPods(Kind kind);

const google::protobuf::Descriptor* DescriptorOf(Kind kind);
// Returns an empty object of the kind.
std::unique_ptr<google::protobuf::Message> NewMessage(Kind kind);
// Returns the kind of an object, or nullopt for a message that is no object.
std::optional<Kind> KindOfMessage(const google::protobuf::Message& message);

// The object's metadata. `object` is of one of the kinds above; anything else aborts.
const ObjectMeta& MetaOf(const google::protobuf::Message& object);
ObjectMeta* MutableMetaOf(google::protobuf::Message* object);

// Where an object is stored. `namespace_` is empty for a cluster-scoped kind.
struct Key {
  Kind kind = Kind::kPtahSchema;
  std::string namespace_;
  std::string name;
  friend bool operator==(const Key&, const Key&) = default;
  friend std::strong_ordering operator<=>(const Key& a, const Key& b) {
    if (a.kind != b.kind) return a.kind <=> b.kind;
    if (const int c = a.namespace_.compare(b.namespace_); c != 0) return c <=> 0;
    return a.name.compare(b.name) <=> 0;
  }
};

// Returns the key `object` is stored under, read from its metadata.
Key KeyOf(const google::protobuf::Message& object);

// Returns a short label for people, such as "schema/a" or "job/x". The namespace is left out, since
// a scenario hardly ever has two; a report that needs it has the Key.
std::string ShortName(const Key& key);
// Returns the label's first half, such as "schema".
const char* ShortKindName(Kind kind);

namespace internal {
template <class T>
struct KindTrait;
#define STOPGAP_KIND(T)                       \
  template <>                                 \
  struct KindTrait<T> {                       \
    static constexpr Kind kKind = Kind::k##T; \
  }
STOPGAP_KIND(PtahSchema);
STOPGAP_KIND(PtahMigration);
STOPGAP_KIND(PtahSchemaPlan);
STOPGAP_KIND(PtahSchemaPlanChunk);
STOPGAP_KIND(PtahMigrationPlan);
STOPGAP_KIND(PtahSchemaApproval);
STOPGAP_KIND(PtahMigrationApproval);
STOPGAP_KIND(PtahRealm);
STOPGAP_KIND(PtahMigrationRunAcknowledgment);
STOPGAP_KIND(ConfigMap);
STOPGAP_KIND(Lease);
STOPGAP_KIND(Job);
STOPGAP_KIND(Pod);
STOPGAP_KIND(ServiceAccount);
STOPGAP_KIND(LimitRange);
STOPGAP_KIND(RuntimeClass);
STOPGAP_KIND(PriorityClass);
#undef STOPGAP_KIND
}  // namespace internal

// Makes a message type with metadata, and a status if it has one, an object of the kind
// OtherKind(number). Stands in no namespace.
#define STOPGAP_OTHER_KIND(T, number)                                                    \
  template <>                                                                            \
  struct lifecycle::api::internal::KindTrait<T> {                                        \
    static constexpr ::lifecycle::api::Kind kKind = ::lifecycle::api::OtherKind(number); \
  }

// Returns the kind of a message type, at compile time.
template <class T>
constexpr Kind KindOf() {
  return internal::KindTrait<T>::kKind;
}

namespace internal {

// One kind, with its accessors to metadata as plain functions: no lookup by name on the way.
struct KindRow {
  const char* name = nullptr;
  const char* short_name = nullptr;
  const char* api_version = nullptr;
  KindTraits traits;
  const google::protobuf::Descriptor* (*descriptor)() = nullptr;
  const google::protobuf::Message& (*prototype)() = nullptr;
  const ObjectMeta& (*meta)(const google::protobuf::Message&) = nullptr;
  ObjectMeta* (*mutable_meta)(google::protobuf::Message*) = nullptr;
};

template <class T>
constexpr KindRow MakeKindRow(const char* name, const char* short_name, const char* api_version,
                              KindTraits traits) {
  return {name,
          short_name,
          api_version,
          traits,
          [] { return T::descriptor(); },
          []() -> const google::protobuf::Message& { return T::default_instance(); },
          [](const google::protobuf::Message& object) -> const ObjectMeta& {
            return static_cast<const T&>(object).metadata();
          },
          [](google::protobuf::Message* object) {
            return static_cast<T*>(object)->mutable_metadata();
          }};
}

void AddKindRow(Kind kind, const KindRow& row);

}  // namespace internal

// Adds a kind of the program's own, declared with STOPGAP_OTHER_KIND: its name as Kubernetes spells
// it, its short name for people, and its group and version. Once, before anything else asks for a
// kind; the texts outlive the program.
template <class T>
void AddKind(const char* name, const char* short_name, const char* api_version, KindTraits traits) {
  internal::AddKindRow(KindOf<T>(),
                       internal::MakeKindRow<T>(name, short_name, api_version, traits));
}

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_KIND_H_
