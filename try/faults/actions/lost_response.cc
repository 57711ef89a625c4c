// A write is stored, but the controller gets a timeout.

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanLostResponses(const PlanInput& input) {
  return AtEach(kLostResponse, AfterWrite, SampledOwnWrites(input), input);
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

}  // namespace try_
