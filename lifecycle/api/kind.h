// The registry of API object kinds, and generic access to an object's kind, key and metadata.
//
// Used by code that handles objects of any kind, such as the store, the client and the reports.
//
// See: lifecycle/api/schema.proto, lifecycle/dispatch/evidence.h.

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

// Returns the Kubernetes kind name, such as "PtahSchema".
const char* KindName(Kind kind);
// Inverse of KindName; nullopt for any other text.
std::optional<Kind> KindByName(absl::string_view name);
// Returns the group and version, such as "operator.ptah.run/v1alpha1" or "v1".
const char* ApiVersionOf(Kind kind);
// Returns whether the kind has a /status subresource.
bool HasStatusSubresource(Kind kind);
// Returns false for cluster-scoped kinds, such as PtahRealm and PriorityClass.
bool IsNamespaced(Kind kind);
// Returns true for custom resources.
bool IsCustom(Kind kind);
// Returns whether objects of this kind affect Pod admission. An admission snapshot records their
// UIDs and versions (docs/lifecycle/objects.md#admission-snapshot).
bool ShapesPods(Kind kind);

const google::protobuf::Descriptor* DescriptorOf(Kind kind);
// Returns an empty object of the kind.
std::unique_ptr<google::protobuf::Message> NewMessage(Kind kind);
// Returns the kind of `message`, or nullopt if it is not a top-level API object.
std::optional<Kind> KindOfMessage(const google::protobuf::Message& message);

// Returns the object's metadata. Aborts if `object` is not of a known kind.
const ObjectMeta& MetaOf(const google::protobuf::Message& object);
ObjectMeta* MutableMetaOf(google::protobuf::Message* object);

// Identifies a stored object. `namespace_` is empty for a cluster-scoped kind.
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

// Returns a display name such as "schema/a" or "job/x". Omits the namespace, because most scenarios
// use only one.
std::string ShortName(const Key& key);
// Returns the kind's display name, such as "schema".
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

// Returns the kind of a message type, at compile time.
template <class T>
constexpr Kind KindOf() {
  return internal::KindTrait<T>::kKind;
}

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_KIND_H_
