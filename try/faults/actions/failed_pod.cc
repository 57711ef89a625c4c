// A long-running Pod ends in the phase Failed, as under memory pressure.
#include "try/faults/actions.h"
#include "try/faults/pod_table.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

std::string DescribeFailedPod(const Fault& fault) {
  if (fault.pod().empty()) return "all Pods end in the phase Failed after $write";
  if (fault.trigger().moment() == Trigger::AT_RESTART)
    return "Pod $pod ends in the phase Failed while the controller is down";
  if (fault.trigger().moment() == Trigger::BEFORE_STEP)
    return "Pod $pod ends in the phase Failed at the start $stage";
  return "Pod $pod ends in the phase Failed after $write";
}

}  // namespace

const FaultAction kFailedPod = {
    .name = "failed-pod",
    .family = Family::kPods,
    .describe = DescribeFailedPod,
    .aftermath = "after a Pod has failed",
    .plan = FromPodTable<kFailedPod>,
    .why_unplanned = kNoRunningPod,
    .omission = OmittedVictims,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
