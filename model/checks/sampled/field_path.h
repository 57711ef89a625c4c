// Reads and edits one field of a message by its path, with values as text. What-if scripts use it.
//
// A path has proto field names and selectors: "status.conditions[Ready].reason". A selector is a
// map key, a list index, or the `type`, `name` or `key` of a list element.

#ifndef MODEL_CHECKS_SAMPLED_FIELD_PATH_H_
#define MODEL_CHECKS_SAMPLED_FIELD_PATH_H_

#include <google/protobuf/message.h>

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace model::sampled {

// Returns a string as it is, a message as "{name: 1}" and a list joined by commas. Returns nullopt
// if the field is absent or has its default value. The empty path is the message itself.
// Errors: InvalidArgument for an unknown field or a misplaced selector.
absl::StatusOr<std::optional<std::string>> ReadField(const google::protobuf::Message& message,
                                                     absl::string_view path);

enum class FieldEdit {
  kSet,
  kAppend,
  kClear,
  kChange,  // To another value of the same format. Takes no value.
  kExtend,  // Adds a member that the message's type lacks. The value is its JSON.
};

// Edits the field, creating its parents. Errors: as ReadField; InvalidArgument if the value does
// not parse, or if there is nothing to clear or change.
absl::Status EditField(google::protobuf::Message& message, absl::string_view path, FieldEdit edit,
                       const std::string& value = "");

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_FIELD_PATH_H_
