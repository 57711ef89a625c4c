// A long-running Pod ends in the phase Failed, as under memory pressure.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanFailedPods(const PlanInput& input) {
  return AtIdlePods(kFailedPod, Victims::kEachRole, input);
}

}  // namespace

const FaultAction kFailedPod = {
    .name = "failed-pod",
    .family = Family::kPods,
    .description = "Pod $pod ends in the phase Failed after $write",
    .aftermath = "after a Pod has failed",
    .plan = PlanFailedPods,
    .why_unplanned = kNoRunningPod,
    .omission = OmittedVictims,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
