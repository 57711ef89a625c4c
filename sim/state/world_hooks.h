// Connects the API server to a World. The hooks update the ground truth, deliver watch events and
// validate the operator's custom resources.
//
// See: docs/internals/design.md#the-simulated-api-server, docs/lifecycle/objects.md#watches.

#ifndef SIM_STATE_WORLD_HOOKS_H_
#define SIM_STATE_WORLD_HOOKS_H_

#include "sim/apiserver/hooks.h"

namespace sim {

// Returns the shared hooks. Every Cluster passed to a server that uses them must be a World.
const StoreHooks& WorldHooks();

}  // namespace sim

#endif  // SIM_STATE_WORLD_HOOKS_H_
