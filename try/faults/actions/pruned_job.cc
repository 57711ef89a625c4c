// A cleanup tool deletes the Jobs that finish while the controller is down.
#include "absl/algorithm/container.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanPrunedJobs(const RestartInput& input) {
  const auto is_job = [](const auto& entry) { return entry.first.kind == "Job"; };
  if (absl::c_none_of(input.state().objects, is_job)) return {};
  Faults faults = DowntimesAt(input);
  for (Fault& fault : faults) fault.set_action(kPrunedJob.name);
  return faults;
}

}  // namespace

const FaultAction kPrunedJob = {
    .name = "pruned-job",
    .family = Family::kRestarts,
    .description = "finished Jobs are deleted while the controller is down for $duration",
    .plan = Each<PlanPrunedJobs>,
    .why_unplanned = "no crash leaves a Job behind",
    .must_be_named = true,
    .delays_start = true,
};

}  // namespace try_
