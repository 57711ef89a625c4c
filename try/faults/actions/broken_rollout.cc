// The Pods of a new revision never become ready, and the user takes the step back.
#include "try/faults/actions.h"
#include "try/faults/pod_table.h"

namespace try_ {
namespace {

std::string DescribeBrokenRollout(const Fault& fault) {
  if (!fault.pod().empty())
    return "Pod $pod never starts with the image of $steps, and the user takes that step back";
  return "the new Pods of $steps never become ready, and the user takes that step back";
}

}  // namespace

const FaultAction kBrokenRollout = {
    .name = "broken-rollout",
    .family = Family::kPods,
    .describe = DescribeBrokenRollout,
    .aftermath = "after a rollback",
    .plan = FromPodTable<kBrokenRollout>,
    .why_unplanned = "no step replaces a long-running Pod or changes the image of a Job",
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .undoes_step = true,
};

}  // namespace try_
