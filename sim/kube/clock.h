// The simulated clock, which jumps from one deadline to the next.
//
// Deadlines come from objects (stored deadlines, Lease durations, Job deadlines and TTLs), from
// container processes, and from the requeues of running managers. The clock knows none of the
// controller's timeouts. It skips polls that would change nothing, and asks a PollTimeout how far.
//
// See: docs/internals/design.md#time.

#ifndef SIM_KUBE_CLOCK_H_
#define SIM_KUBE_CLOCK_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/kube/container_process.h"
#include "sim/state/actor.h"

namespace sim {

// Returns the first time after World::now_ms and before `limit_ms` at which a parked poll must run
// again, or nullopt. An empty function stands for a World without controllers.
using PollTimeout =
    std::function<std::optional<int64_t>(const World& world, std::optional<int64_t> limit_ms)>;

// Returns the earliest deadline after World::now_ms, in milliseconds, or nullopt if there is none.
// `other_deadlines_ms` adds the deadlines of components outside sim/kube/.
std::optional<int64_t> NextDeadline(const ContainerProcess& process, const World& world,
                                    const std::vector<int64_t>& other_deadlines_ms);

// Appends a ClockStep if a deadline is pending. `steps` must already hold all other enabled steps.
// Advancing ahead of a due pass, or of a normal step that cannot be delayed, is a fault and
// requires WorldRules::late_clock.
void OfferClock(const KubeContext& context, const World& world,
                const std::vector<int64_t>& other_deadlines_ms, const PollTimeout& polls,
                std::vector<WorldStep>& steps);
// Advances to NextDeadline() or an earlier timeout of `polls`, wakes parked polls and kills overdue
// processes. Aborts if there is no such time.
void TakeClockStep(const KubeContext& context, World& world,
                   const std::vector<int64_t>& other_deadlines_ms, const PollTimeout& polls);

}  // namespace sim

#endif  // SIM_KUBE_CLOCK_H_
