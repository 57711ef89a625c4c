// What an API server has to know of a World, and what a World hears of its store: the truth is
// kept, watches wake managers, and the operator's own kinds are held to their definitions.
//
// See: docs/internals/api-server.md, docs/lifecycle/objects.md#what-starts-a-pass.

#ifndef SIM_STATE_WORLD_HOOKS_H_
#define SIM_STATE_WORLD_HOOKS_H_

#include "sim/apiserver/hooks.h"

namespace sim {

// The hooks of a server whose every Cluster is a World.
const StoreHooks& WorldHooks();

}  // namespace sim

#endif  // SIM_STATE_WORLD_HOOKS_H_
