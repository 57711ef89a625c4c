// After a restart, the cache of one kind fills later than the other caches.

#include "try/faults/actions.h"

namespace try_ {
namespace {

// An empty cache does most harm once there is something to undo, so the restart is an idle one.
Faults PlanSlowLists(const RestartInput& input) {
  const RunRecord& reference = input.reference;
  const bool is_sampled = input.position.converged() == 1 || input.options.thorough;
  if (!input.follows_only_an_idle_crash() || !is_sampled || reference.watched.size() < 2) return {};
  Faults faults;
  for (const std::string& kind : reference.notified) {
    Fault& fault = faults.emplace_back(kSlowList.At(AtRestart()));
    fault.set_group_kind(kind);
    fault.set_seconds(kShortDelaySeconds);
  }
  return faults;
}

}  // namespace

const FaultAction kSlowList = {
    .name = "slow-list",
    .family = Family::kWatches,
    .description = "the first list of $kind takes $duration",
    .plan = Each<PlanSlowLists>,
    .why_unplanned = "the controller watches fewer than two kinds, or no watched object changes",
    .is_excluded_by_focus = true,
};

}  // namespace try_
