// The first attempt at one-off work fails.
#include "try/faults/actions.h"
#include "try/faults/pod_table.h"

namespace try_ {

const FaultAction kFailedJob = {
    .name = "failed-job",
    .family = Family::kPods,
    .description = "Pod $pod $stage exits with 1",
    .aftermath = "after one-off work has failed",
    .plan = FromPodTable<kFailedJob>,
    .why_unplanned = "no Pod runs to completion",
    .is_excluded_by_focus = true,
    .fails_cluster = true,
};

}  // namespace try_
