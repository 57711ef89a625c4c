// The readiness probes of running Pods fail.
#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"
#include "try/faults/pod_table.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

std::string DescribeUnreadyPod(const Fault& fault) {
  const char* since = "from the start $stage";
  if (fault.trigger().moment() == Trigger::WHILE_IDLE) since = "after $write";
  if (fault.trigger().moment() == Trigger::AT_RESTART)
    since = "from before the controller's restart";
  return absl::StrCat(fault.pod().empty() ? "all Pods are" : "Pod $pod is", " unready ", since,
                      ", ", fault.seconds() == 0 ? "until replaced" : "for $duration");
}

}  // namespace

const FaultAction kUnreadyPod = {
    .name = "unready-pod",
    .family = Family::kPods,
    .describe = DescribeUnreadyPod,
    .aftermath = "after Pods were unready",
    .plan = FromPodTable<kUnreadyPod>,
    .why_unplanned = kNoRunningPod,
    .omission = OmittedVictims,
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .fails_probes = true,
};

}  // namespace try_
