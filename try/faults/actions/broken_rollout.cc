// The Pods of a new revision never become ready, and the user takes the step back.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

// Taking back a step that only adds Pods would be a scale-down, which a controller need not
// support.
Faults PlanBrokenRollouts(const PlanInput& input) {
  const std::set<int32_t> steps = StepsWithNewPods(input);
  Faults faults;
  for (const protocol::Converged& point : input.reference.converged) {
    if (!steps.contains(point.step() + 1)) continue;
    Fault fault = kBrokenRollout.At(WhileIdle(point.step()));
    fault.set_steps(1);
    fault.set_seconds(720);  // Beyond the usual deadline for the progress of a rollout.
    fault.set_step_labels(StepLabelsOf(fault, input.options.workload));
    if (EditStopsPod(point, input.reference)) faults.push_back(fault);
    fault.set_pod(OneOffPodWithNewImage(point, input));
    if (!fault.pod().empty()) faults.push_back(fault);
  }
  return faults;
}

std::string DescribeBrokenRollout(const Fault& fault) {
  if (!fault.pod().empty())
    return "Pod $pod never starts with the image of $steps, and the user takes that step back";
  return "the new Pods of $steps never become ready, and the user takes that step back";
}

}  // namespace

const FaultAction kBrokenRollout = {
    .name = "broken-rollout",
    .family = Family::kPods,
    .describe = DescribeBrokenRollout,
    .aftermath = "after a rollback",
    .plan = PlanBrokenRollouts,
    .why_unplanned = "no step replaces a long-running Pod or changes the image of a Job",
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .undoes_step = true,
};

}  // namespace try_
