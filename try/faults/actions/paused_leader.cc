// The leader is frozen until a second process has taken its lock. The former leader's requests are
// then rejected or held for a long time, which distorts the state.

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanPausedLeader(const PlanInput& input) {
  if (!input.options.can_run_twice || !WorksAsLeader(input.reference)) return {};
  return {kPausedLeader.At(AtStart())};
}

}  // namespace

const FaultAction kPausedLeader = {
    .name = "paused-leader",
    .family = Family::kLeaders,
    .description = "the leader is paused until it has lost its lock",
    .plan = Each<PlanPausedLeader>,
    .why_unplanned = "no work under a leader election lock was seen in an isolated network",
    .distorts_state = true,
};

}  // namespace try_
