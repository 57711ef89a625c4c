// Another actor deletes a Job before its Pod has run. A controller that only starts a Job need not
// notice that, just as it need not repair any other child.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanLostJobs(const PlanInput& input) {
  return AtOneOffPods(kLostJob, OneOffPods::kOfAwaitedJobs, input);
}

}  // namespace

const FaultAction kLostJob = {
    .name = "lost-job",
    .family = Family::kPods,
    .description = "a Job $stage is deleted before its Pod $pod runs",
    .aftermath = "after a Job is lost",
    .plan = Each<PlanLostJobs>,
    .why_unplanned = "the controller waits for no Job",
    .is_excluded_by_focus = true,
    .fails_cluster = true,
};

}  // namespace try_
