#include "try/search/planner.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/faults/selection.h"

namespace try_ {

std::vector<RunRequest> ExtensionsBy(const FaultAction& action, const PlanInput& input) {
  const RunRecord& run = input.reference;
  const bool has_cluster_fault = ClusterFaultIn(run.request) != nullptr;
  if (has_cluster_fault && action.fails_cluster) return {};
  std::vector<RunRequest> requests;
  for (const Faults& list : action.plan(input)) {
    // The health of a run is judged step by step, against current objects.
    const bool disturbs_restart = list.back().trigger().moment() == Trigger::AT_RESTART &&
                                  !action.delays_start && !input.options.combines_all;
    if (has_cluster_fault && disturbs_restart) continue;
    if (!run.request.faults.empty() && !FurtherPositionOf(list[0].trigger(), run, input.targets))
      continue;
    RunRequest& request = requests.emplace_back(With(run.request, list));
    request.repetition = 0;
    // Each order has other random numbers too, which decide the order of a loop over a map.
    if (request.faults.size() == 1) request.seed += list[0].order();
  }
  return requests;
}

const FaultAction& ActionOf(const RunRequest& run) {
  const FaultAction& action = ActionOf(run.faults.empty() ? Fault() : run.faults.back());
  return &action == &kUpgrade ? kCrash : action;
}

RunKind KindOf(const RunRequest& run) {
  const Fault& fault = FaultOfLastProcess(run);
  const FaultAction& action = ActionOf(run);
  RunKind kind = {.rank = RankOf(action.name), .cell = PodCellOf(fault)};
  if (kind.cell || action.fails_cluster) return kind;
  kind.moment = fault.trigger().moment();
  if (kind.moment == Trigger::WHILE_HELD_UP) {
    const Fault& holder = run.faults.at(run.faults.size() - 2);
    kind.moment = holder.trigger().moment();
    kind.holder = holder.action();
  }
  if (kind.moment == Trigger::AT_RESTART) kind.moment = Trigger::START;
  kind.replaces_crashed_pod = !run.faults.empty() && run.faults.back().replaces_pod();
  return kind;
}

std::vector<const FaultAction*> Planner::ActionsFor(const RunRecord& run) const {
  const bool is_focused = IsFocused(run);
  std::vector<const FaultAction*> actions;
  for (const FaultAction* action : kFaultActions) {
    const bool is_out_of_focus = is_focused && action->is_excluded_by_focus;
    const bool takes_too_long = action->lasts && !options_.has_virtual_clock;
    if (IsSelected(*action, options_) && !is_out_of_focus && !takes_too_long)
      actions.push_back(action);
  }
  return actions;
}

PlanInput Planner::InputFor(const RunRecord& run) const {
  return {options_, snapshots_, run, TargetsOf(run, snapshots_)};
}

PlanInput Planner::WithAllStops(const RunRecord& run) const {
  PlanInput input = InputFor(run);
  input.stops = CrashesOf(run, input.targets, snapshots_);
  if (&ActionOf(run.request) == &kShutdown && run.starts.size() > 1)
    input.stops.insert(input.stops.begin(), {std::nullopt, run.starts.back().position()});
  return input;
}

std::vector<RunRequest> Planner::Extensions(const PlanInput& input) const {
  std::vector<RunRequest> runs;
  for (const FaultAction* action : ActionsFor(input.reference))
    runs.append_range(ExtensionsBy(*action, input));
  return runs;
}

std::string Planner::WhyUnplanned(const FaultAction& action, const RunRecord& reference) const {
  if (action.must_be_named && !IsSelected(action, options_)) return "only if `faults` names it";
  if (!IsSelected(action, options_))
    return options_.faults.empty() ? "only with --thorough" : "not selected by `faults`";
  if (action.is_excluded_by_focus && IsFocused(reference)) return "excluded by `focus`";
  if (action.lasts && !options_.has_virtual_clock) return "not in real time";
  return action.why_unplanned;
}

std::vector<std::string> Planner::Omissions(const RunRecord& reference) const {
  if (options_.thorough) return {};
  const PlanInput input = InputFor(reference);
  std::map<std::string, std::vector<std::string>> names;  // By their omission.
  for (const FaultAction* action : ActionsFor(reference)) {
    if (action->omission != nullptr) names[action->omission(input)].emplace_back(action->name);
  }
  names.erase("");
  std::vector<std::string> omissions;
  for (const auto& [omission, actions] : names)
    omissions.push_back(absl::StrCat(absl::StrJoin(actions, ", "), " ", omission));
  return omissions;
}

}  // namespace try_
