// The leader cannot renew its lock while the user applies the next step.

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanLostLeases(const PlanInput& input) {
  if (!WorksAsLeader(input.reference)) return {};
  Faults faults = {kLostLease.At(AfterConvergence(0))};
  if (!input.options.thorough) return faults;
  for (int32_t step = 1; std::cmp_less(step, input.options.workload.size()); ++step)
    faults.push_back(kLostLease.At(AfterConvergence(step)));
  return faults;
}

}  // namespace

const FaultAction kLostLease = {
    .name = "lost-lease",
    .family = Family::kLeaders,
    .description = "the leader cannot renew its lock after $write",
    .plan = Each<PlanLostLeases>,
    .why_unplanned = "no work under a leader election lock was seen",
    .is_excluded_by_focus = true,
};

}  // namespace try_
