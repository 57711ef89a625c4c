// A real container gets SIGKILL. The kubelet restarts it, or else its Pod fails.

#include <string>

#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanKilledContainers(const PlanInput& input) {
  Faults faults = AtIdlePods(kKilledContainer, Victims::kRealContainers, input);
  for (const Fault& fault : AtBusyPods(kKilledContainer, Victims::kRealContainers, input))
    faults.push_back(fault);
  faults.append_range(AtRealWork(kKilledContainer, input));
  return faults;
}

std::string OmittedKilledContainers(const PlanInput& input) {
  return PlanKilledContainers(input).empty() ? "" : "for each Pod at each point";
}

std::string DescribeKilledContainer(const Fault& fault) {
  if (fault.trigger().moment() == Trigger::BEFORE_STEP)
    return "container $container of Pod $pod $stage is killed while it runs";
  return "container $container of Pod $pod is killed after $write";
}

}  // namespace

const FaultAction kKilledContainer = {
    .name = "killed-container",
    .family = Family::kPods,
    .describe = DescribeKilledContainer,
    .aftermath = "after a container's restart",
    .plan = Each<PlanKilledContainers>,
    .why_unplanned = "no Pod has a container from `images`",
    .omission = OmittedKilledContainers,
    .fails_cluster = true,
    .stops_pod = true,
};

}  // namespace try_
