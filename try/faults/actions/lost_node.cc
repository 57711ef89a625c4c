// A node is cut off from the network, and returns before or after the eviction of its Pods.
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

// Kubernetes evicts a Pod almost six minutes after the loss of its node.
constexpr uint32_t kShortLossSeconds = 120, kLongLossSeconds = 420;

Faults PlanLostNodes(const PlanInput& input) {
  Faults faults;
  for (const uint32_t seconds : {kLongLossSeconds, kShortLossSeconds}) {
    for (const Fault& fault : AtIdlePods(kLostNode, Victims::kEachNode, input))
      faults.emplace_back(fault).set_seconds(seconds);
  }
  for (const Fault& fault : AtOneOffPods(kLostNode, OneOffPods::kRunningForAWhile, input))
    faults.emplace_back(fault).set_seconds(kLongLossSeconds);
  return faults;
}

std::string DescribeLostNode(const Fault& fault) {
  if (fault.trigger().moment() == Trigger::BEFORE_STEP)
    return "the node of Pod $pod $stage is lost while that Pod runs";
  if (fault.seconds() >= kLongLossSeconds) return "the node of Pod $pod is lost after $write";
  return "the node of Pod $pod is unreachable for $duration after $write";
}

}  // namespace

const FaultAction kLostNode = {
    .name = "lost-node",
    .family = Family::kNodes,
    .describe = DescribeLostNode,
    .aftermath = "after a node's return",
    .plan = Each<PlanLostNodes>,
    .why_unplanned = kNoPodRuns,
    .omission = OmittedVictims,
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
