// The new Pods of a step cannot be scheduled for a long time.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanPendingPods(const PlanInput& input) {
  Faults faults;
  for (const int32_t step : StepsWithNewPods(input))
    faults.emplace_back(kPendingPods.At(BeforeStep(step))).set_seconds(600);
  return faults;
}

}  // namespace

const FaultAction kPendingPods = {
    .name = "pending-pods",
    .family = Family::kPods,
    .description = "the new Pods $stage stay Pending for $duration",
    .aftermath = "after Pods start late",
    .plan = PlanPendingPods,
    .why_unplanned = "no Pod is created",
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
};

}  // namespace try_
