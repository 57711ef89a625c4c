// All Pods vanish at once, as when a pool of nodes is replaced.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanLostPods(const PlanInput& input) {
  Faults faults;
  for (const protocol::Converged& point : input.reference.converged) {
    if (PodsFailAfter(point.step(), input.reference, input.options))
      faults.push_back(kLostPods.At(WhileIdle(point.step())));
  }
  return faults;
}

}  // namespace

const FaultAction kLostPods = {
    .name = "lost-pods",
    .family = Family::kPods,
    .description = "all Pods are lost at once after $write",
    .aftermath = "after all Pods are lost",
    .plan = Each<PlanLostPods>,
    .why_unplanned = kNoRunningPod,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
