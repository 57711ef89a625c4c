// Another actor deletes a Job before its Pod has run.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanLostJobs(const PlanInput& input) {
  return AtOneOffPods(kLostJob, OneOffPods::kOfJobs, input);
}

}  // namespace

const FaultAction kLostJob = {
    .name = "lost-job",
    .family = Family::kPods,
    .description = "a Job $stage is deleted before its Pod $pod runs",
    .aftermath = "after a Job is lost",
    .plan = PlanLostJobs,
    .why_unplanned = "no Job starts a Pod",
    .is_excluded_by_focus = true,
    .fails_cluster = true,
};

}  // namespace try_
