// Finds when a polling controller stops waiting, by running it at later times.
//
// A state for every poll would multiply the state space, so the clock skips polls that change
// nothing. This is an exponential search, starting at the delay that the pass itself requested. It
// assumes that a pass which acts at one time would also act later.
//
// See: docs/internals/design.md#a-requeue-is-a-lower-bound.

#ifndef MODEL_PASSES_POLLS_H_
#define MODEL_PASSES_POLLS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "model/passes/pass.h"
#include "sim/state/world.h"

namespace model {

// The precision to which a timeout is found. It is also that of Kubernetes timestamps.
inline constexpr int64_t kPollResolutionMs = 1'000;

// Returns the passes of running processes whose last poll changed nothing.
std::vector<PassId> ParkedPolls(const sim::World& world);

// Implements sim::PollTimeout: returns the first time before `limit_ms` at which a parked poll
// would behave differently in an otherwise unchanged `world`, or nullopt. Without a limit, looks
// two days ahead.
std::optional<int64_t> NextPollTimeout(const PassRunner& runner, const sim::World& world,
                                       std::optional<int64_t> limit_ms);

}  // namespace model

#endif  // MODEL_PASSES_POLLS_H_
