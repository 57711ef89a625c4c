// The clock: it moves only to a time that something in the world is compared with.
//
// Targets are the deadlines and bounds named in objects (a stored deadline, a Job's window and TTL,
// the windows in which a Pod or a frame may still show), the requeues and timers of running
// processes, and what a rival waits for. A poll that read what it read last is no target: nothing
// it reads has changed, so it would read the same again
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

// Offers the clock's move, given the other steps offered: it costs nothing when a quiet world would
// do nothing else first, and is late otherwise.
void OfferClock(const KubeContext& context, const World& world,
                const std::vector<int64_t>& other_deadlines_ms, std::vector<WorldStep>& steps);
// Moves the clock; whatever is over at that instant by its own clock ends.
void TakeClockStep(const KubeContext& context, World& world,
                   const std::vector<int64_t>& other_deadlines_ms);

}  // namespace sim

#endif  // SIM_KUBE_CLOCK_H_
