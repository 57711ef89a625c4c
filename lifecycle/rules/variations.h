// Generates every single-field change of a proto message, to test that code covers all fields.

#ifndef LIFECYCLE_RULES_VARIATIONS_H_
#define LIFECYCLE_RULES_VARIATIONS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"

namespace google::protobuf {
class Message;
}

namespace lifecycle::rules {

struct Variation {
  std::string path;  // The field and the change, such as "spec.containers[0].image cleared".
  std::unique_ptr<google::protobuf::Message> message;
};

// Returns one copy of `message` per change, recursing into submessages. Scalars are changed or
// cleared, submessages added or removed, list elements added, removed or swapped, and map entries
// added, removed or changed.
std::vector<Variation> VariationsOf(const google::protobuf::Message& message);

// Calls `visit` for each variation, in the order of VariationsOf. Its arguments are valid only
// during the call. Faster than VariationsOf because it reuses one copy.
void ForEachVariation(
    const google::protobuf::Message& message,
    absl::FunctionRef<void(const std::string& path, const google::protobuf::Message& variation)>
        visit);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_VARIATIONS_H_
