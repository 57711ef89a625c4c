// The gets and lists of one kind fail, other than an informer's.

#include <string>

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults FailedReadsIn(const RunRecord& run, const Trigger& trigger) {
  Faults faults;
  const auto add = [&](const std::string& kind, uint32_t code) {
    Fault& fault = faults.emplace_back(kFailedRead.At(trigger));
    fault.set_group_kind(kind);
    fault.set_code(code);
  };
  for (const std::string& kind : run.read_directly) {
    add(kind, 504);
    add(kind, 403);
  }
  for (const std::string& kind : run.listed_custom) add(kind, 404);
  return faults;
}

Faults PlanFailedReads(const PlanInput& input) { return FailedReadsIn(input.reference, AtStart()); }

Faults PlanFailedReadsAtRestart(const RestartInput& input) {
  const bool is_sampled = input.position.converged() == 1 || input.options.thorough;
  if (!input.follows_only_an_idle_crash() || !is_sampled) return {};
  return FailedReadsIn(input.reference, AtRestart());
}

}  // namespace

const FaultAction kFailedRead = {
    .name = "failed-read",
    .family = Family::kApi,
    .description = "reads of $kind objects fail once$code",
    .plan = Each<PlanFailedReads, PlanFailedReadsAtRestart>,
    .why_unplanned = "the controller reads only through informers",
    .is_excluded_by_focus = true,
    .fails_reads = true,
};

}  // namespace try_
