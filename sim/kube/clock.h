// The simulated clock, which jumps from one deadline to the next.
//
// Deadlines come from objects (stored deadlines, Job deadlines and TTLs, waits for a Pod or a
// frame), from container processes, and from the requeues and timers of running managers. A poll
// that found no change sets no deadline, because repeating it would give the same result
// (docs/internals/design.md#a-requeue-is-a-lower-bound).
//
// See: docs/lifecycle/objects.md#constants, docs/internals/design.md.

#ifndef SIM_KUBE_CLOCK_H_
#define SIM_KUBE_CLOCK_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/kube/container_process.h"
#include "sim/state/actor.h"

namespace sim {

// Returns the earliest deadline after World::now_ms, in milliseconds, or nullopt if there is none.
// `other_deadlines_ms` adds the deadlines of components outside sim/kube/.
std::optional<int64_t> NextDeadline(const ContainerProcess& process, const World& world,
                                    const std::vector<int64_t>& other_deadlines_ms);

// Appends a ClockStep if a deadline is pending. `steps` must already hold all other enabled steps.
// Advancing ahead of a due pass, or of a normal step that cannot be delayed, is a fault and
// requires WorldRules::late_clock.
void OfferClock(const KubeContext& context, const World& world,
                const std::vector<int64_t>& other_deadlines_ms, std::vector<WorldStep>& steps);
// Advances to NextDeadline(), wakes parked polls and kills overdue processes. Aborts if there is no
// deadline.
void TakeClockStep(const KubeContext& context, World& world,
                   const std::vector<int64_t>& other_deadlines_ms);

}  // namespace sim

#endif  // SIM_KUBE_CLOCK_H_
