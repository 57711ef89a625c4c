// A write is not stored, and the controller gets a timeout.

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanLostRequests(const PlanInput& input) {
  return AtEach(kLostRequest, BeforeWrite, SampledOwnWrites(input), input);
}

}  // namespace

const FaultAction kLostRequest = {
    .name = "lost-request",
    .family = Family::kApi,
    .description = "the request $write is lost",
    .with_step = "the request $write is lost, and the user applies $steps before its retry",
    .plan = Each<PlanLostRequests>,
    .turns = 8,
    .fails_write = true,
};

}  // namespace try_
