// The watch events of one kind arrive late, for the whole run.

#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "try/faults/actions.h"

namespace try_ {

Faults DelayedWatchesIn(const PlanInput& input) {
  std::set<std::string> changed_kinds;
  for (const WriteRecord& write : input.reference.writes) {
    if (IsSignificant(write)) changed_kinds.insert(KindOf(write));
  }
  Faults faults;
  for (const uint32_t seconds : {kShortDelaySeconds, kLongDelaySeconds}) {
    for (const std::string& kind : changed_kinds) {
      if (!absl::c_linear_search(input.reference.notified, kind)) continue;
      Fault& fault = faults.emplace_back(kDelayedWatch.At(AtStart()));
      fault.set_group_kind(kind);
      fault.set_seconds(seconds);
    }
  }
  return faults;
}

const FaultAction kDelayedWatch = {
    .name = "delayed-watch",
    .family = Family::kWatches,
    .description = "watch events for $kind are delayed by up to $duration",
    .with_step = "the user applies $steps while watch events for $kind are delayed",
    .plan = Each<DelayedWatchesIn>,
    .why_unplanned = "no watched object changes",
    .is_excluded_by_focus = true,
    .turns = 4,
};

}  // namespace try_
