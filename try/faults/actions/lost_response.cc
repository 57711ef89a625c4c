// A write is stored, but the controller gets a timeout. After an SQL commit of the controller or of
// a Pod, the connection ends instead.

#include "try/faults/actions.h"
#include "try/faults/lists.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

Faults PlanLostResponses(const PlanInput& input) {
  Faults faults = AtEach(kLostResponse, AfterWrite, SampledOwnWrites(input), input);
  faults.append_range(AtEach(kLostResponse, AfterWrite, OwnCommits(input), input));
  if (ClusterFaultIn(input.reference.request) == nullptr)
    faults.append_range(AtCommitsOfPods(kLostResponse, input));
  return faults;
}

}  // namespace

const FaultAction kLostResponse = {
    .name = "lost-response",
    .family = Family::kApi,
    .description = "the response to $write is lost",
    .plan = Each<PlanLostResponses>,
    .turns = 4,
    .fails_write = true,
    .hides_success = true,
};

const FaultAction kLostResponseOfPod = {
    .name = "lost-response",
    .family = Family::kApi,
    .description = "Pod $pod loses the response to $write",
    .aftermath = "after a Pod has lost the response to a commit",
    .turns = 4,
    .fails_cluster = true,
};

}  // namespace try_
