// Test helper that checks that a digest depends on exactly a given list of proto fields.

#ifndef LIFECYCLE_RULES_EXACT_INPUTS_H_
#define LIFECYCLE_RULES_EXACT_INPUTS_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"

namespace google::protobuf {
class Message;
}

namespace lifecycle::rules {

// Changes one field of `message` at a time and checks that `digest` changes only for `fields`.
// Returns a description of the first mismatch, or an empty string. A path such as
// "spec.policy.exclude" includes its subfields. Timestamp values must not affect the digest
// (fingerprint.h). All listed fields must be populated in `message`.
std::string FindInputMismatch(
    const google::protobuf::Message& message, const std::vector<std::string>& fields,
    absl::FunctionRef<std::string(const google::protobuf::Message&)> digest);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_EXACT_INPUTS_H_
