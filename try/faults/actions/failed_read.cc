// The gets and lists of one kind fail, other than an informer's. Or a call that only reads fails.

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

Faults PlanFailedReads(const PlanInput& input) {
  Faults faults = FailedReadsIn(input.reference, AtStart());
  faults.append_range(AtCalls(kFailedRead, AtStart(), /*writes=*/false, input));
  return faults;
}

Faults PlanFailedReadsAtRestart(const RestartInput& input) {
  const bool is_sampled = input.position.converged() == 1 || input.options.thorough;
  if (!input.follows_only_an_idle_crash() || !is_sampled) return {};
  Faults faults = FailedReadsIn(input.reference, AtRestart());
  // Otherwise the first step makes the controller look at its finished work again.
  if (input.options.workload.empty() || input.options.thorough)
    faults.append_range(AtCalls(kFailedRead, AtRestart(), /*writes=*/false, input));
  return faults;
}

std::string OmittedReads(const PlanInput& input) { return OmissionOfCalls(false, input); }

std::string DescribeFailedRead(const Fault& fault) {
  return fault.call().empty() ? "reads of $kind objects fail once$code"
                              : "the call \"$call\" fails once$code";
}

}  // namespace

const FaultAction kFailedRead = {
    .name = "failed-read",
    .family = Family::kApi,
    .describe = DescribeFailedRead,
    .plan = Each<PlanFailedReads, PlanFailedReadsAtRestart>,
    .why_unplanned = "the controller reads only through informers",
    .omission = OmittedReads,
    .is_excluded_by_focus = true,
    .fails_reads = true,
};

}  // namespace try_
