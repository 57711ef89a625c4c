// The controller restarts against a lagging API server, which serves an earlier state.

#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

// Sample sizes without --thorough, after the last step and after the others.
constexpr size_t kStaleSamplesAtEnd = 10;
constexpr size_t kStaleSamplesEarlier = 3;

// Returns the indexes of the controller's significant writes among the first `count` writes.
std::vector<size_t> ControllerChanges(const RunRecord& record, size_t count) {
  std::vector<size_t> indexes;
  for (size_t i = 0; i < count; ++i) {
    const WriteRecord& write = record.writes[i];
    if (write.by() == WriteRecord::CONTROLLER && IsFaultTarget(write)) indexes.push_back(i);
  }
  return indexes;
}

// A stale state is identified by the index of the first write that it lacks. Returns the states
// that precede or show a deletion, and those that precede a workload step.
std::set<size_t> CriticalStaleStates(const RestartInput& input) {
  std::set<size_t> states;
  for (size_t i = 0; i < input.position.writes(); ++i) {
    const WriteRecord& write = input.reference.writes[i];
    if (!IsSignificant(write)) continue;
    if (write.by() == WriteRecord::USER) states.insert(i);
    if (input.snapshots.Removes(StateBefore(input.reference, i), write.snapshot()))
      states.insert({i, i + 1});
  }
  return states;
}

// Merges the stale states that look the same to a reader of `kinds`, and drops those that look
// current.
std::set<size_t> DistinctViews(const RestartInput& input, const std::set<size_t>& states,
                               const std::vector<std::string>& kinds) {
  const auto is_visible = [&](const WriteRecord& write) {
    return IsSignificant(write) && write.verb() != "exec" &&
           absl::c_linear_search(kinds, KindOf(write));
  };
  std::set<size_t> views;
  for (size_t i : states) {
    while (i < input.position.writes() && !is_visible(input.reference.writes[i])) ++i;
    if (i < input.position.writes()) views.insert(i);
  }
  return views;
}

Faults PlanStaleStates(const RestartInput& input) {
  if (!input.follows_only_an_idle_crash()) return {};
  const RunRecord& record = input.reference;
  Faults faults;
  const auto add = [&](const std::set<size_t>& views, const std::string& kind) {
    for (const size_t i : views) {
      Fault& fault = faults.emplace_back(kStaleState.At(AtRestart()));
      *fault.mutable_trigger()->mutable_write() = input.targets[i];
      fault.set_group_kind(kind);
      fault.set_stale_writes(static_cast<uint32_t>(i));
      fault.set_refuses_streaming(record.streams_lists);
    }
  };
  std::set<size_t> critical = CriticalStaleStates(input);
  for (size_t i = 0; input.options.thorough && i < input.position.writes(); ++i) critical.insert(i);

  std::set<size_t> states = critical;
  const size_t samples = input.position.converged() == record.converged.size()
                             ? kStaleSamplesAtEnd
                             : kStaleSamplesEarlier;
  for (const size_t i : Spread(ControllerChanges(record, input.position.writes()), samples))
    states.insert(i);
  add(DistinctViews(input, states, record.stale_readable), "");

  // Informers catch up independently, so an old desired state can meet the current actual state.
  if (record.stale_readable.size() < 2) return faults;
  for (const std::string& kind : record.stale_readable) {
    const bool is_desired_state = absl::c_any_of(record.writes, [&](const WriteRecord& write) {
      return write.by() == WriteRecord::USER && KindOf(write) == kind;
    });
    if (is_desired_state) add(DistinctViews(input, critical, {kind}), kind);
  }
  return faults;
}

std::string DescribeStaleState(const Fault& fault) {
  return absl::StrCat("the controller restarts with stale ",
                      fault.group_kind().empty() ? "state" : "$kind objects", " from before $write",
                      fault.refuses_streaming() ? " (on a cluster without streaming lists)" : "");
}

std::string OmittedStaleStates(const PlanInput& input) {
  return input.reference.stale_readable.empty() ? "" : "from before each write";
}

}  // namespace

const FaultAction kStaleState = {
    .name = "stale-state",
    .family = Family::kRestarts,
    .describe = DescribeStaleState,
    .plan = Each<PlanStaleStates>,
    .why_unplanned = "no read permits a stale response about a kind that changes",
    .omission = OmittedStaleStates,
    .is_excluded_by_focus = true,
    .turns = 2,
    .serves_old_state = true,
};

}  // namespace try_
