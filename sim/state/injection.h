// A third-party webhook that injects a sidecar into every Pod, as a service mesh does.
//
// See: docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_STATE_INJECTION_H_
#define SIM_STATE_INJECTION_H_

#include <string>
#include <vector>

#include "sim/state/world.h"

namespace sim {

// Returns the name of the sidecar if Act::kStopInjection is still in the budget, and otherwise
// none.
std::vector<std::string> InjectedContainers(const World& world);

}  // namespace sim

#endif  // SIM_STATE_INJECTION_H_
