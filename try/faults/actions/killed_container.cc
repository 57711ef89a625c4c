// A real container gets SIGKILL, and the kubelet restarts it.

#include <string>

#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanKilledContainers(const PlanInput& input) {
  Faults faults = AtIdlePods(kKilledContainer, Victims::kRealContainers, input);
  for (const Fault& fault : AtBusyPods(kKilledContainer, Victims::kRealContainers, input))
    faults.push_back(fault);
  return faults;
}

std::string OmittedKilledContainers(const PlanInput& input) {
  return PlanKilledContainers(input).empty() ? "" : "for each Pod at each point";
}

}  // namespace

const FaultAction kKilledContainer = {
    .name = "killed-container",
    .family = Family::kPods,
    .description = "container $container of Pod $pod is killed after $write",
    .aftermath = "after a container's restart",
    .plan = PlanKilledContainers,
    .why_unplanned = "no long-running Pod has a container from `images`",
    .omission = OmittedKilledContainers,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
