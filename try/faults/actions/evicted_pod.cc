// A Pod is evicted, as when its node is drained.
#include "try/faults/actions.h"
#include "try/faults/pod_table.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

std::string DescribeEviction(const Fault& fault) {
  if (!fault.container().empty())
    return "Pod $pod $stage is evicted during its init container $container";
  if (fault.trigger().moment() == Trigger::BEFORE_STEP)
    return "Pod $pod $stage is evicted while it runs";
  if (fault.trigger().moment() != Trigger::AT_RESTART) return "Pod $pod is evicted after $write";
  return "Pod $pod is evicted while the controller is down for $duration";
}

}  // namespace

const FaultAction kEvictedPod = {
    .name = "evicted-pod",
    .family = Family::kPods,
    .describe = DescribeEviction,
    .aftermath = "after an eviction",
    .plan = FromPodTable<kEvictedPod>,
    .why_unplanned = kNoPodRuns,
    .omission = OmittedVictims,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
