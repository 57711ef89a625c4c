// The first attempt at one-off work fails.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanFailedJobs(const PlanInput& input) {
  return AtOneOffPods(kFailedJob, OneOffPods::kAll, input);
}

}  // namespace

const FaultAction kFailedJob = {
    .name = "failed-job",
    .family = Family::kPods,
    .description = "Pod $pod $stage exits with 1",
    .aftermath = "after one-off work has failed",
    .plan = PlanFailedJobs,
    .why_unplanned = "no Pod runs to completion",
    .is_excluded_by_focus = true,
    .fails_cluster = true,
};

}  // namespace try_
