// Stalls: a fault in which one actor stops taking its steps, while time and all others go on.
//
// A stall can begin whenever its actor has something to do, and can end at any later time. Recovery
// must not depend on that end, so one fault covers both a brief stall and one for good. A stalled
// executor is a reading or a statement that takes time.
//
// Users, informers and writes in flight can be late without this fault.
//
// See: give-up-a-job-that-never-ends, docs/internals/design.md#recovery.

#ifndef SIM_KUBE_STALL_H_
#define SIM_KUBE_STALL_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

// Returns a name such as "the Job controller".
absl::string_view NameOf(Stallable actor);

// Removes the steps of stalled actors from `steps`, which must hold all enabled steps other than
// the clock's. Appends the StallSteps. Actors stall only with WorldRules::stalls.
void OfferStalls(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeStallStep(const ApiServer& server, World& world, const WorldStep& step);

// Returns true if an actor is stalled that may never go on.
bool HasLastingStall(const World& world);

// Returns true if the step ends such a stall.
bool EndsLastingStall(const WorldStep& step);

// Returns true if a stalled actor keeps every new Job from delivering a result.
bool StallsJobs(const World& world);

}  // namespace sim

#endif  // SIM_KUBE_STALL_H_
