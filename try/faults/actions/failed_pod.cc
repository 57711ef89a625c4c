// A long-running Pod ends in the phase Failed, as under memory pressure.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

// A fault without a Pod hits all Pods, as the shutdown of all nodes does.
Faults PlanFailedPods(const PlanInput& input) {
  Faults faults = AtIdlePods(kFailedPod, Victims::kEachRole, input);
  if (faults.size() < 2 && !input.options.thorough) return faults;
  for (const Fault& loss : kLostPods.plan(input)) faults.push_back(kFailedPod.At(loss.trigger()));
  return faults;
}

std::string DescribeFailedPod(const Fault& fault) {
  if (fault.pod().empty()) return "all Pods end in the phase Failed after $write";
  return "Pod $pod ends in the phase Failed after $write";
}

}  // namespace

const FaultAction kFailedPod = {
    .name = "failed-pod",
    .family = Family::kPods,
    .describe = DescribeFailedPod,
    .aftermath = "after a Pod has failed",
    .plan = PlanFailedPods,
    .why_unplanned = kNoRunningPod,
    .omission = OmittedVictims,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
