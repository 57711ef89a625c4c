// What the definitions of the operator's own kinds allow to change.
//
// See: docs/internals/api-server.md, docs/lifecycle/objects.md.

#ifndef SIM_STATE_OPERATOR_KINDS_H_
#define SIM_STATE_OPERATOR_KINDS_H_

#include "absl/status/status.h"
#include "lifecycle/api/kind.h"

namespace sim {

// Holds an update to the definition of its kind; of Kubernetes' own kinds it says nothing. Errors:
// Invalid.
absl::Status ValidateOperatorKind(const lifecycle::api::Key& key,
                                  const google::protobuf::Message& before,
                                  const google::protobuf::Message& after);

}  // namespace sim

#endif  // SIM_STATE_OPERATOR_KINDS_H_
