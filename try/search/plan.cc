#include "try/search/plan.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/hash.h"
#include "try/faults/edits.h"
#include "try/oracles/checks/idle_deletion.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// The crashes of a run that may follow a masked change. Without this bound, a random value that
// each process writes could make the search endless.
constexpr size_t kMaskedCrashesMax = 2;

// Returns whether the controller has changed something, inside the cluster or outside.
bool IsEffectOfController(const WriteRecord& write) {
  const bool is_own = write.by() == WriteRecord::CONTROLLER || write.by() == WriteRecord::EXTERNAL;
  return is_own && IsSignificant(write);
}

// Returns whether the crash follows a write that has changed only values that states omit, such as
// a timestamp. The next process may still read them: "the last run was just now".
bool FollowsMaskedChange(const RunRecord& run, const Position& crash, SnapshotStore& snapshots) {
  if (PointAt(run, crash) != nullptr) return false;
  const size_t last = crash.writes() - 1;
  const WriteRecord& write = run.writes[last];
  return IsEffectOfController(write) &&
         snapshots.Get(StateBefore(run, last)).key == snapshots.Get(write.snapshot()).key;
}

// Returns the number of the run's writes before it has recovered from its last fault. That is its
// next convergence point, unless the fault lasts for the whole run.
size_t EndOfRecovery(const RunRecord& run) {
  const bool lasts = run.request.faults.back().trigger().moment() == Trigger::START;
  const size_t point = run.injections.back().position().converged();
  return !lasts && point < run.converged.size() ? run.converged[point].writes() : run.writes.size();
}

}  // namespace

Plan::Plan(const Reference& reference, Session& session)
    : planner_(session.snapshots(), PlannerOptionsOf(session)),
      oracle_(*reference.oracle),
      snapshots_(session.snapshots()),
      reference_(*reference.run),
      variants_(reference_, session) {
  if (!reference.permits_faults) return;
  for (const WriteRecord& write : reference_.writes) usual_.insert(GroupOf(write));
  for (const RunRecord* run : {&reference_, reference.old_version}) {
    if (run == nullptr) continue;
    std::vector<RunRequest> runs = FirstRunsAfter(*run);
    if (run == &reference_) variants_.Limit(runs);
    first_.append_range(runs);
    rated_.append_range(Rate(runs, *run, snapshots_));
  }
}

void Plan::Require(const std::vector<RunRequest>& runs) {
  std::map<RunRequest, size_t> indexes;
  for (size_t at = 0; at < first_.size(); ++at) indexes.emplace(first_[at], at);
  std::vector<RunRequest> added;
  for (const RunRequest& run : runs) {
    const auto [known, is_new] = indexes.emplace(run, first_.size() + added.size());
    if (is_new) added.push_back(run);
    required_.push_back(known->second);
  }
  first_.append_range(added);
  rated_.append_range(Rate(added, reference_, snapshots_));
}

// Without --thorough, a fault comes before a restart only after a crash at convergence or at a
// sampled write.
std::vector<RunRequest> Plan::FirstRunsAfter(const RunRecord& run) {
  PlanInput input = planner_.WithAllStops(run);
  input.wants_only_stops = run.request.old_version;
  KeepNewStates(input);
  const std::vector<size_t> sampled = SampledWrites(run, input.options);
  for (Stop& stop : input.stops) {
    stop.is_sampled = input.options.thorough || PointAt(run, stop.position) != nullptr ||
                      std::ranges::binary_search(sampled, stop.position.writes() - 1);
  }
  return planner_.Extensions(input);
}

// Returns the group of the write that the crash follows, if that write may have left a masked
// value that no other run has. A write that the reference run lacks may store a timestamp beside a
// change that leads to a known state.
std::string Plan::DistinctWriteOf(const RunRecord& run, const Position& crash) const {
  if (PointAt(run, crash) != nullptr) return "";
  const WriteRecord& write = run.writes[crash.writes() - 1];
  const bool is_unusual = IsEffectOfController(write) && !usual_.contains(GroupOf(write));
  return is_unusual || FollowsMaskedChange(run, crash, snapshots_) ? GroupOf(write) : "";
}

// The key also covers the properties of a run that change the planner's choice of faults.
engine::Key128 Plan::KeyOf(const RunRecord& run, const Position& crash) {
  const engine::Key128 key = oracle_.KeyOf(run, crash);
  const std::string last_write =
      CountStops(run.request) < kMaskedCrashesMax ? DistinctWriteOf(run, crash) : "";
  const base::Hash128 hash = base::Hasher()
                                 .Hash({key.hi, key.lo})
                                 .Bool(run.request.old_version)
                                 .Bool(PointAt(run, crash) != nullptr)
                                 .Text(last_write)
                                 .Finish();
  return {hash.hi, hash.lo};
}

std::vector<RunRequest> Plan::After(const RunRecord& run) {
  const RunRequest& request = run.request;
  if (IsOnlyEdit(request)) return variants_.FaultsAfter(run);
  // The oracle compares no state after these faults, so a restart would check nothing.
  if (IsIdleDeletion(request) || FaultThat(&FaultAction::distorts_state, request) != nullptr ||
      FaultThat(&FaultAction::removes_inputs, request) != nullptr)
    return {};
  // No two runs reach one state of a running program, so the search would never end.
  const bool has_programs =
      planner_.options().has_images || std::ranges::any_of(run.starts, [&](const auto& start) {
        return snapshots_.Get(start.snapshot()).has_hidden_state;
      });
  const bool has_cluster_fault = ClusterFaultIn(request) != nullptr;
  const bool takes_all_states = planner_.options().thorough && !has_programs && !has_cluster_fault;
  if (!takes_all_states && CountIndependent(request) > 1) return {};
  PlanInput input = planner_.WithAllStops(run);
  input.wants_only_stops = true;
  if (takes_all_states) {
    KeepNewStates(input);
  } else {
    KeepRecovery(input);
  }
  for (Stop& stop : input.stops) stop.is_sampled = input.options.thorough;
  std::vector<RunRequest> runs = FailedWritesInRecovery(run);
  runs.append_range(planner_.Extensions(input));
  return runs;
}

// Drops the crashes whose states are known.
void Plan::KeepNewStates(PlanInput& input) {
  const RunRecord& run = input.reference;
  std::erase_if(input.stops, [&](const Stop& stop) {
    if (!stop.fault || states_.insert(KeyOf(run, stop.position)).second) return false;
    // After a fault, the masked changes of one group merge, or the runs would be quadratic in them.
    if (run.request.faults.empty()) return !FollowsMaskedChange(run, stop.position, snapshots_);
    has_skipped_masked_crash_ |= CountStops(run.request) >= kMaskedCrashesMax &&
                                 !DistinctWriteOf(run, stop.position).empty();
    return true;
  });
}

// Keeps a crash at each kind of write that only the recovery from the run's fault makes. Doing so
// after the others too would take a number of runs that is quadratic in the writes.
void Plan::KeepRecovery(PlanInput& input) {
  const RunRecord& run = input.reference;
  const bool has_cluster_fault = ClusterFaultIn(run.request) != nullptr;
  std::set<std::string> groups = usual_;
  std::erase_if(input.stops, [&](const Stop& stop) {
    if (!stop.fault) return false;
    if (PointAt(run, stop.position) != nullptr || stop.position.writes() > EndOfRecovery(run))
      return true;
    const WriteRecord& write = run.writes[stop.position.writes() - 1];
    if (write.by() == WriteRecord::CLUSTER || write.by() == WriteRecord::USER) return true;
    const bool is_new = groups.insert(GroupOf(write)).second;
    // A state does not show a fault of the cluster that is in progress.
    if (has_cluster_fault) return !is_new && !input.options.thorough;
    return !is_new || states_.contains(KeyOf(run, stop.position));
  });
}

// Fails the controller's writes during a fault of the cluster. Without --thorough, that loses one
// request of each kind that the reference run lacks and that does more than report a status.
std::vector<RunRequest> Plan::FailedWritesInRecovery(const RunRecord& run) const {
  const Fault& fault = run.request.faults[0];
  const bool is_thorough = planner_.options().thorough;
  if (run.request.faults.size() > 1 || !ActionOf(fault).fails_cluster ||
      fault.trigger().has_write() || !(ActionOf(fault).lasts || is_thorough))
    return {};
  const PlanInput input = planner_.InputFor(run);
  std::set<WriteTarget> targets;
  std::set<std::string> groups = usual_;
  for (size_t i = run.observations.impact().writes(); i < run.writes.size(); ++i) {
    const WriteRecord& write = run.writes[i];
    if (!IsEffectOfController(write) || write.step() != StepOf(fault)) continue;
    const bool is_new_action =
        write.subresource() != "status" && groups.insert(GroupOf(write)).second;
    if (is_new_action || is_thorough) targets.insert(input.targets[i]);
  }
  std::vector<RunRequest> runs;
  for (const FaultAction* action : planner_.ActionsFor(run)) {
    const bool applies = is_thorough ? action->fails_write : action == &kLostRequest;
    if (applies && !targets.empty()) runs.append_range(ExtensionsBy(*action, input));
  }
  std::erase_if(runs, [&](const RunRequest& one) {
    return !targets.contains(one.faults.back().trigger().write());
  });
  return runs;
}

}  // namespace try_
