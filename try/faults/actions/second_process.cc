// A standby runs beside the leader. A controller without leader election is not meant to run twice.

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanSecondProcess(const PlanInput& input) {
  if (!input.options.can_run_twice || !WorksAsLeader(input.reference)) return {};
  return {kSecondProcess.At(AtStart())};
}

}  // namespace

const FaultAction kSecondProcess = {
    .name = "second-process",
    .family = Family::kLeaders,
    .description = "two controller processes run at once",
    .plan = Each<PlanSecondProcess>,
    .why_unplanned = "no work under a leader election lock was seen in an isolated network",
};

}  // namespace try_
