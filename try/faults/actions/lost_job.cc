// Another actor deletes a Job before its Pod has run. A controller that only starts a Job need not
// notice that, just as it need not repair any other child.
#include <algorithm>
#include <string>

#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanLostJobs(const PlanInput& input) {
  return AtOneOffPods(kLostJob, OneOffPods::kOfAwaitedJobs, input);
}

// A controller that has not recorded the Job cannot tell that it has ever existed.
Faults PlanLostJobAtRestart(const RestartInput& input) {
  if (!input.options.thorough && !input.options.combines_all) return {};
  if (input.position.writes() == 0 || input.point() != nullptr) return {};
  const WriteRecord& last = input.reference.writes[input.position.writes() - 1];
  if (last.by() != WriteRecord::CONTROLLER || KindOf(last) != "batch/Job" || !IsCreation(last))
    return {};
  if (!std::ranges::contains(PlanLostJobs(input), last.step(), StepOf)) return {};
  return {kLostJob.At(AtRestart())};
}

std::string DescribeLostJob(const Fault& fault) {
  return fault.trigger().moment() == Trigger::AT_RESTART
             ? "the newest Job is deleted before the controller restarts"
             : "a Job $stage is deleted before its Pod $pod runs";
}

}  // namespace

const FaultAction kLostJob = {
    .name = "lost-job",
    .family = Family::kPods,
    .describe = DescribeLostJob,
    .aftermath = "after a Job is lost",
    .plan = Each<PlanLostJobs, PlanLostJobAtRestart>,
    .why_unplanned = "the controller waits for no Job",
    .is_excluded_by_focus = true,
    .fails_cluster = true,
};

}  // namespace try_
