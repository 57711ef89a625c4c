// CRD validation for the operator's kinds: required and immutable fields.
//
// See: docs/internals/design.md#the-simulated-api-server, docs/lifecycle/objects.md.

#ifndef SIM_STATE_OPERATOR_KINDS_H_
#define SIM_STATE_OPERATOR_KINDS_H_

#include "absl/status/status.h"
#include "lifecycle/api/kind.h"

namespace sim {

// Validates an update against the CRD of its kind. Accepts all built-in kinds. Errors: Invalid.
absl::Status ValidateOperatorKind(const lifecycle::api::Key& key,
                                  const google::protobuf::Message& before,
                                  const google::protobuf::Message& after);

}  // namespace sim

#endif  // SIM_STATE_OPERATOR_KINDS_H_
