// The registry of API object kinds, and generic access to an object's kind, key and metadata.
//
// Used by code that handles objects of any kind, such as the store, the client and the reports.
//
// See: lifecycle/api/kinds.inc, lifecycle/api/schema.proto, lifecycle/dispatch/evidence.h.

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

class ObjectMeta;
#define STOPGAP_KIND(T, ...) class T;
#include "lifecycle/api/kinds.inc"

enum class Kind {
#define STOPGAP_KIND(T, ...) k##T,
#include "lifecycle/api/kinds.inc"
};

inline constexpr std::array kAllKinds = {
#define STOPGAP_KIND(T, ...) Kind::k##T,
#include "lifecycle/api/kinds.inc"
};

// The static properties of a kind.
struct KindTraits {
  // It has a /status subresource. Only the manager may write that of a custom resource.
  bool has_status = false;
  bool namespaced = true;
  bool shapes_pods = false;             // See ShapesPods.
  bool has_immutable_spec = false;      // The simulated API server rejects a change of the spec.
  bool creation_order_matters = false;  // See CreationOrderMatters in time_fields.h.
  bool is_optional = false;  // Only a setting needs it, so the default installation lacks its CRD.
};

const KindTraits& TraitsOf(Kind kind);
// Returns the kinds that are not optional, in the order of kAllKinds.
std::vector<Kind> DefaultKinds();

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
#define STOPGAP_KIND(T, ...)                  \
  template <>                                 \
  struct KindTrait<T> {                       \
    static constexpr Kind kKind = Kind::k##T; \
  };
#include "lifecycle/api/kinds.inc"
}  // namespace internal

// Returns the kind of a message type, at compile time.
template <class T>
constexpr Kind KindOf() {
  return internal::KindTrait<T>::kKind;
}

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_KIND_H_
