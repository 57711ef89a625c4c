// A real container gets SIGKILL, and the kubelet restarts it.

#include <string>

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanKilledContainers(const PlanInput& input) {
  return AtRunningPods(kKilledContainer, PodPart::kContainer, input);
}

std::string OmittedKilledContainers(const PlanInput& input) {
  return PlanKilledContainers(input).empty() ? "" : "for each Pod at each write";
}

}  // namespace

const FaultAction kKilledContainer = {
    .name = "killed-container",
    .family = Family::kPods,
    .description = "container $container of Pod $pod is killed after $write",
    .plan = PlanKilledContainers,
    .why_unplanned = "no long-running Pod has a container from `images`",
    .omission = OmittedKilledContainers,
    .stops_pod = true,
};

}  // namespace try_
