// A third-party webhook that injects a sidecar into every Pod, as a service mesh does.
//
// See: docs/internals/api-server.md#admission.

#ifndef SIM_STATE_INJECTION_H_
#define SIM_STATE_INJECTION_H_

#include "lifecycle/api/core.pb.h"
#include "sim/state/world.h"

namespace sim {

// Adds the sidecar to `pod` if Act::kStopInjection is still in the budget.
void InjectContainer(const World& world, lifecycle::api::PodSpec* pod);

}  // namespace sim

#endif  // SIM_STATE_INJECTION_H_
