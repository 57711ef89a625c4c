// The new Pods of a step cannot be scheduled for a long time.
#include "try/faults/actions.h"
#include "try/faults/pod_table.h"

namespace try_ {

const FaultAction kPendingPods = {
    .name = "pending-pods",
    .family = Family::kPods,
    .description = "the new Pods $stage stay Pending for $duration",
    .aftermath = "after Pods start late",
    .plan = FromPodTable<kPendingPods>,
    .why_unplanned = "no Pod is created",
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
};

}  // namespace try_
