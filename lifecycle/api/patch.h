// Compares and patches messages, with the semantics of a JSON merge patch.
//
// A patch is a list of changed field paths. In this form it can be applied without JSON, printed,
// and matched against the registry of durable writes, which identifies writes by their fields.
//
// See: docs/lifecycle/objects.md#reading-and-writing,
// docs/internals/design.md#the-simulated-api-server.

#ifndef LIFECYCLE_API_PATCH_H_
#define LIFECYCLE_API_PATCH_H_

#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace google::protobuf {
class FieldDescriptor;
class Message;
}  // namespace google::protobuf

namespace lifecycle::api {

struct Field;

// The path from an object's root to one field or map entry.
struct FieldPath {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  std::optional<std::string> map_key;

  // Returns the path in JSON names, such as "status.activeOperation.jobUID" or
  // "metadata.annotations[operator.ptah.run/unresolved-run]".
  std::string ToString() const;
  // Returns the first component, such as "metadata", "spec" or "status".
  const std::string& RootName() const;
  // Returns whether this path equals `path` (in ToString format) or is a descendant of it.
  bool IsUnder(absl::string_view path) const;
  // Returns whether this path equals `path` or is an ancestor or descendant of it.
  bool Touches(absl::string_view path) const;

  friend bool operator==(const FieldPath&, const FieldPath&) = default;
};

// Returns the paths at which two messages of the same type differ, in field order. Recurses into
// messages present on both sides, and compares maps per key. A changed list or an added or removed
// message is one path. An added top-level message is also expanded, so that an object's first
// status write lists its fields.
std::vector<FieldPath> Diff(const google::protobuf::Message& base,
                            const google::protobuf::Message& next);

// Copies the fields at `paths` from `values` to `target`, which must have the same type. Deletes
// fields that are absent in `values`, replaces lists and merges messages.
void ApplyPatch(const std::vector<FieldPath>& paths, const google::protobuf::Message& values,
                google::protobuf::Message* target);

// Merges one field that `from` has into `to`, in the same way.
void MergeField(const google::protobuf::Message& from, const Field& field,
                google::protobuf::Message* to);

// Returns whether two messages of the same type have equal values and field presence.
bool Equal(const google::protobuf::Message& a, const google::protobuf::Message& b);

// Like Equal, but ignores the top-level fields with the given numbers.
bool EqualApartFrom(const google::protobuf::Message& a, const google::protobuf::Message& b,
                    std::initializer_list<int> field_numbers);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_PATCH_H_
