// Another actor deletes a Pod with a real container.

#include <string>

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanDeletedPods(const PlanInput& input) {
  return AtRunningPods(kDeletedPod, PodPart::kWhole, input);
}

std::string OmittedDeletedPods(const PlanInput& input) {
  return PlanDeletedPods(input).empty() ? "" : "for each Pod at each write";
}

}  // namespace

const FaultAction kDeletedPod = {
    .name = "deleted-pod",
    .family = Family::kPods,
    .description = "another actor deletes Pod $pod after $write",
    .plan = PlanDeletedPods,
    .why_unplanned = "no long-running Pod has a container from `images`",
    .omission = OmittedDeletedPods,
    .stops_pod = true,
};

}  // namespace try_
