// A watch misses events, and the controller has to list again.

#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

// Disconnects a watch in each workload step in which one of its objects changes twice, because
// only then is there an intermediate state to miss.
Faults PlanDisconnections(const PlanInput& input) {
  std::map<int32_t, WriteTarget> first;  // The controller's first write, by step.
  std::set<std::string> changed_objects;
  std::set<Fault> faults;
  for (size_t i = 0; i < input.targets.size(); ++i) {
    const WriteRecord& write = input.reference.writes[i];
    if (!IsSignificant(write) || write.by() == WriteRecord::USER) continue;
    if (write.by() == WriteRecord::CONTROLLER) first.emplace(write.step(), input.targets[i]);
    const std::string kind = KindOf(write);
    const bool is_watched = absl::c_linear_search(input.reference.notified, kind);
    if (!is_watched || !first.contains(write.step())) continue;
    const std::string object =
        absl::StrCat(write.step(), " ", kind, " ", write.namespace_(), "/", write.name());
    const bool is_first_change = changed_objects.insert(object).second;
    if (is_first_change && !input.options.thorough) continue;
    Fault fault = kDisconnectedWatch.At(BeforeWrite(first[write.step()]));
    fault.set_group_kind(kind);
    faults.insert(fault);
  }
  return {faults.begin(), faults.end()};
}

}  // namespace

const FaultAction kDisconnectedWatch = {
    .name = "disconnected-watch",
    .family = Family::kWatches,
    .description = "the watch on $kind is disconnected before $write and misses events",
    .with_step = "the watches are disconnected during $steps",
    .plan = Each<PlanDisconnections>,
    .why_unplanned = "no watched object changes twice in one step",
    .is_excluded_by_focus = true,
};

}  // namespace try_
