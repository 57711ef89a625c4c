// The API server refuses all requests of the controller for minutes.
#include "try/faults/actions.h"

namespace try_ {
namespace {

// An outage before a step comes first, because the step shows whether the watches have come back.
Faults PlanApiOutages(const PlanInput& input) {
  Faults faults = {kApiOutage.At(WhileIdle(0)), kApiOutage.At(AtStart())};
  for (size_t step = 1; input.options.thorough && step < input.options.workload.size(); ++step)
    faults.push_back(kApiOutage.At(WhileIdle(step)));
  // An outage that interrupts a reconcile outlasts a limited number of retries.
  std::set<int32_t> steps;
  for (const size_t i : SampledOwnWrites(input)) {
    const bool is_first_of_step =
        input.targets[i].group() != kCallGroup && steps.insert(input.targets[i].step()).second;
    if (is_first_of_step) faults.push_back(kApiOutage.At(BeforeWrite(input.targets[i])));
  }
  for (Fault& fault : faults) fault.set_seconds(300);
  return faults;
}

std::string DescribeApiOutage(const Fault& fault) {
  if (fault.trigger().moment() == Trigger::START)
    return "the API server is down for $duration when the controller starts";
  if (fault.trigger().has_write()) return "the API server is down for $duration from $write on";
  return "the API server is down for $duration after $write";
}

}  // namespace

const FaultAction kApiOutage = {
    .name = "api-outage",
    .family = Family::kApi,
    .describe = DescribeApiOutage,
    .plan = Each<PlanApiOutages>,
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .spares_pods = true,
};

}  // namespace try_
