// A webhook of others that puts a container of its own into every Pod, as those of service meshes
// do.
//
// See: docs/internals/api-server.md#admission.

#ifndef SIM_STATE_INJECTION_H_
#define SIM_STATE_INJECTION_H_

#include "lifecycle/api/core.pb.h"
#include "sim/state/world.h"

namespace sim {

// Puts its container into a Pod that is created, while it is there.
void InjectContainer(const World& world, lifecycle::api::PodSpec* pod);

}  // namespace sim

#endif  // SIM_STATE_INJECTION_H_
