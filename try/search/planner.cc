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
namespace {

// Only a rollout or a drain stops a controller with SIGTERM, or starts another version.
bool EndsPod(const Segment& segment) { return !segment.crashed || segment.request.old_version; }

bool ReplacesCrashedPod(const PlannedRun& run) {
  return run.request.replaces_pod && !run.request.has_fault() && !EndsPod(run.before.back());
}

}  // namespace

PlannedRun Continuing(History history, RunRequest request) {
  PlannedRun run = {std::move(history), std::move(request)};
  if (ReplacesCrashedPod(run)) run.before.back().crash_text += ", and its Pod is replaced";
  return run;
}

std::vector<std::string> FaultsIn(const History& history) {
  std::vector<std::string> faults;
  for (const Segment& segment : history) {
    if (!segment.fault_text.empty()) faults.push_back(segment.fault_text);
    if (!segment.crash_text.empty()) faults.push_back(segment.crash_text);
  }
  return faults;
}

Segment DescribedRun(const RunRequest& request, const RunRecord& record) {
  Segment segment = WholeRun(request, record);
  segment.fault_text = request.old_version ? "the old version runs" : Describe(request.fault);
  return segment;
}

std::string Describe(const History& history) {
  const std::vector<std::string> faults = FaultsIn(history);
  return faults.empty() ? "no faults" : absl::StrJoin(faults, "; then ");
}

std::string Describe(const PlannedRun& run) {
  const RunRecord none;
  History history = run.before;
  history.push_back(DescribedRun(run.request, none));
  return Describe(history);
}

const FaultAction& ActionOf(const PlannedRun& run) {
  if (run.request.has_fault() || run.before.empty()) return ActionOf(run.request.fault);
  return run.before.back().crashed ? kCrash : ActionOf(run.before.back().request.fault);
}

RunKind KindOf(const PlannedRun& run) {
  if (const std::optional<PodCell> cell = PodCellOf(run.request.fault))
    return {.rank = RankOf(ActionOf(run).name), .cell = cell};
  if (ActionOf(run).fails_cluster) return {RankOf(ActionOf(run).name)};
  const Trigger& trigger = run.request.fault.trigger();
  return {.rank = RankOf(ActionOf(run).name),
          .moment = trigger.moment(),
          .during = trigger.during(),
          .replaces_crashed_pod = ReplacesCrashedPod(run)};
}

std::vector<const FaultAction*> Planner::ActionsFor(const RunRecord& reference) const {
  const bool is_focused = IsFocused(reference);
  std::vector<const FaultAction*> actions;
  for (const FaultAction* action : kFaultActions) {
    const bool is_out_of_focus = is_focused && action->is_excluded_by_focus;
    const bool takes_too_long = action->lasts && !options_.has_virtual_clock;
    if (IsSelected(*action, options_) && !is_out_of_focus && !takes_too_long)
      actions.push_back(action);
  }
  return actions;
}

PlanInput Planner::InputFor(const RunRecord& reference) const {
  return {options_, snapshots_, reference, TargetsOf(reference, snapshots_)};
}

// Without --thorough, a fault follows only a first crash, at convergence or at a sampled write.
bool Planner::MayRestartWithFault(const History& history) const {
  if (options_.thorough) return true;
  const Segment& last = history.back();
  if (history.size() > 1 || !last.crashed || last.request.has_fault()) return false;
  return EndsConverged(last) ||
         absl::c_binary_search(SampledWrites(*last.record, options_), last.writes - 1);
}

std::vector<RunRequest> Planner::RunsAfter(const History& history,
                                           const RunRecord& reference) const {
  const std::string& snapshot = history.empty() ? options_.start : history.back().snapshot;
  const bool is_pod_gone = !history.empty() && EndsPod(history.back());
  std::vector<RunRequest> runs;
  const auto add = [&](const Faults& faults) {
    // Each order has other random numbers too, which decide the order of a loop over a map.
    for (const Fault& fault : faults) {
      runs.push_back({.snapshot = snapshot,
                      .fault = fault,
                      .seed = fault.order(),
                      .replaces_pod = is_pod_gone || ActionOf(fault).delays_start});
    }
  };
  if (history.empty()) {
    const PlanInput input = InputFor(reference);
    for (const FaultAction* action : ActionsFor(reference)) {
      if (action->plan != nullptr) add(action->plan(input));
    }
    return runs;
  }
  const bool follows_shutdown = !history.back().crashed;
  if (follows_shutdown || IsSelected(kCrash, options_)) {
    runs.push_back({.snapshot = snapshot, .replaces_pod = is_pod_gone});
    // Whether the files survive is a property of the crash, such as one of the process or the node.
    if (!is_pod_gone && history.back().record->has_pod_files)
      runs.push_back({.snapshot = snapshot, .replaces_pod = true});
  }
  if (!MayRestartWithFault(history)) return runs;
  for (const FaultAction* action : ActionsFor(reference)) {
    // The health of a run is judged step by step, against current objects.
    if (ClusterFailureIn(history) != nullptr && !action->delays_start) continue;
    if (action->plan_restart != nullptr) add(action->plan_restart({options_, snapshots_, history}));
  }
  return runs;
}

std::vector<RunRequest> Planner::RunsBeside(const Segment& failure,
                                            const std::vector<size_t>& writes) const {
  if (writes.empty()) return {};
  const PlanInput input = InputFor(*failure.record);
  std::vector<RunRequest> runs;
  for (const FaultAction* action : ActionsFor(*failure.record)) {
    const bool applies = options_.thorough ? action->fails_write : action == &kLostRequest;
    if (!applies) continue;
    for (Fault fault : action->plan(input)) {
      const auto is_target = [&](size_t i) { return input.targets[i] == fault.trigger().write(); };
      if (absl::c_none_of(writes, is_target)) continue;
      *fault.mutable_background() = failure.request.fault;
      runs.push_back({.snapshot = options_.start, .fault = fault});
    }
  }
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
