// A Pod is evicted, as when its node is drained.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanEvictions(const PlanInput& input) {
  Faults faults = AtIdleAndBusyPods(kEvictedPod, Victims::kEachRole, input);
  for (const Fault& fault : AtOneOffPods(kEvictedPod, OneOffPods::kRunningForAWhile, input))
    faults.push_back(fault);
  return faults;
}

// A drain may also hit the controller, which then sees no event of the Pod's replacement.
Faults PlanUnseenEvictions(const RestartInput& input) {
  if (!input.follows_only_an_idle_crash()) return {};
  const RunRecord& reference = *input.past().record;
  const protocol::Converged& point = reference.converged[input.past().converged - 1];
  if (!PodsFailAfter(point.step(), reference, input.options)) return {};
  Fault fault = kEvictedPod.At(AtStart(point.step()));
  fault.set_seconds(60);
  return ForVictims(fault, Victims::kEachRole, point.running_pods(), input.options,
                    input.snapshots);
}

std::string DescribeEviction(const Fault& fault) {
  if (fault.trigger().moment() == Trigger::BEFORE_STEP)
    return "Pod $pod $stage is evicted while it runs";
  if (fault.trigger().moment() != Trigger::START) return "Pod $pod is evicted after $write";
  return "Pod $pod is evicted while the controller is down for $duration";
}

}  // namespace

const FaultAction kEvictedPod = {
    .name = "evicted-pod",
    .family = Family::kPods,
    .describe = DescribeEviction,
    .aftermath = "after an eviction",
    .plan = PlanEvictions,
    .plan_restart = PlanUnseenEvictions,
    .why_unplanned = kNoPodRuns,
    .omission = OmittedVictims,
    .is_excluded_by_focus = true,
    .ends_at_convergence = true,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
