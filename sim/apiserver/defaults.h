// The default values that kube-apiserver gives to built-in kinds in every create, update and patch.
//
// tests/gate/objects_test.py compares them with a real server's.
//
// See: docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_APISERVER_DEFAULTS_H_
#define SIM_APISERVER_DEFAULTS_H_

#include "lifecycle/api/kind.h"

namespace sim {

// The preemptionPolicy of a PriorityClass that sets none, and of a Pod without a class.
inline constexpr char kDefaultPreemptionPolicy[] = "PreemptLowerPriority";

// Fills the unset fields of `object`, which must be of `kind`, and canonicalizes its quantities.
// Idempotent.
void SetDefaults(lifecycle::api::Kind kind, google::protobuf::Message* object);

}  // namespace sim

#endif  // SIM_APISERVER_DEFAULTS_H_
