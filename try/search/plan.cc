#include "try/search/plan.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "base/hash.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// The crashes of a history that may follow a masked change. Without this bound, a random value that
// each process writes could make the search endless.
constexpr size_t kMaskedCrashesMax = 2;

// Returns whether the controller has changed something, inside the cluster or outside.
bool IsEffectOfController(const WriteRecord& write) {
  const bool is_own = write.by() == WriteRecord::CONTROLLER || write.by() == WriteRecord::EXTERNAL;
  return is_own && IsSignificant(write);
}

// Returns whether the crash follows a write that has changed only values that states omit, such as
// a timestamp. The next process may still read them: "the last run was just now".
bool FollowsMaskedChange(const Segment& crash, SnapshotStore& snapshots) {
  if (EndsConverged(crash)) return false;
  const size_t last = crash.writes - 1;
  const WriteRecord& write = crash.record->writes[last];
  return IsEffectOfController(write) &&
         snapshots.Get(StateBefore(crash, last)).key == snapshots.Get(write.snapshot()).key;
}

}  // namespace

Plan::Plan(const Reference& reference, Session& session)
    : planner_(session.snapshots(), PlannerOptionsOf(session)),
      oracle_(*reference.oracle),
      snapshots_(session.snapshots()),
      reference_(*reference.run) {
  if (!reference.permits_faults) return;
  for (const WriteRecord& write : reference_.writes) usual_.insert(GroupOf(write));
  const std::string& start = planner_.options().start;
  Continue({}, first_);
  AddCrashes({DescribedRun({.snapshot = start}, reference_)}, first_);
  if (const RunRecord* old_version = reference.old_version; old_version != nullptr)
    AddCrashes({DescribedRun({.snapshot = start, .old_version = true}, *old_version)}, first_);
  rated_ = Rate(first_, WholeRun({.snapshot = start}, reference_), snapshots_);
}

// Returns the group of the write that the crash follows, if that write may have left a masked
// value that no other history has. A write that the reference run lacks may store a timestamp
// beside a change that leads to a known state.
std::string Plan::DistinctWriteOf(const Segment& crash) const {
  if (EndsConverged(crash)) return "";
  const WriteRecord& write = crash.record->writes[crash.writes - 1];
  const bool is_unusual = IsEffectOfController(write) && !usual_.contains(GroupOf(write));
  return is_unusual || FollowsMaskedChange(crash, snapshots_) ? GroupOf(write) : "";
}

// The key also covers the properties of a history that change the planner's choice of faults.
engine::Key128 Plan::KeyOf(const History& history) {
  const engine::Key128 key = oracle_.KeyOf(history);
  const std::string last_write =
      history.size() <= kMaskedCrashesMax ? DistinctWriteOf(history.back()) : "";
  const base::Hash128 hash = base::Hasher()
                                 .Hash({key.hi, key.lo})
                                 .Bool(history[0].request.old_version)
                                 .Bool(EndsConverged(history.back()))
                                 .Text(last_write)
                                 .Finish();
  return {hash.hi, hash.lo};
}

void Plan::Continue(const History& history, std::vector<PlannedRun>& runs) const {
  for (RunRequest& request : planner_.RunsAfter(history, reference_))
    runs.push_back(Continuing(history, std::move(request)));
}

std::vector<PlannedRun> Plan::After(const History& history) {
  std::vector<PlannedRun> runs;
  const bool is_restart_after_one_crash =
      history.size() == 2 && history[0].crashed && !history[1].request.has_fault();
  // No two histories reach one state of a running program, so the search would never end.
  const bool has_programs =
      planner_.options().has_images || absl::c_any_of(history, [&](const Segment& one) {
        return snapshots_.Get(one.request.snapshot).has_hidden_state;
      });
  if (history.back().record->end == RunRecord::End::kTerminated) {
    Continue(history, runs);  // A crash may lead to the same state, but need not be selected.
  } else if (ClusterFailureIn(history) != nullptr) {
    if (history.size() == 1) AddFaultsInRecovery(history[0], runs);
  } else if (planner_.options().thorough && !has_programs) {
    AddCrashes(history, runs);
  } else if (is_restart_after_one_crash) {
    AddSecondCrashes(history, runs);
  }
  return runs;
}

void Plan::AddCrashes(History history, std::vector<PlannedRun>& runs) {
  const Segment whole = history.back();
  // The oracle does not compare states after this fault, so a restart would check nothing.
  if (ActionOf(whole.request.fault).distorts_state) return;
  const std::vector<WriteRecord>& writes = whole.record->writes;
  const auto hit =
      absl::c_find_if(writes, [](const WriteRecord& write) { return write.faulted(); });
  const size_t before_fault = hit == writes.end() ? 0 : static_cast<size_t>(hit - writes.begin());
  // After a fault, the masked changes of one group merge, or the runs would be quadratic in them.
  const bool is_fault_free = history.size() == 1 && !whole.request.has_fault();
  for (const Segment& crash : CrashesOf(whole, snapshots_)) {
    history.back() = crash;
    if (crash.writes < before_fault) continue;
    const bool is_new_state = states_.insert(KeyOf(history)).second;
    if (is_new_state || (is_fault_free && FollowsMaskedChange(crash, snapshots_))) {
      Continue(history, runs);
    } else if (history.size() > kMaskedCrashesMax && !DistinctWriteOf(crash).empty()) {
      has_skipped_masked_crash_ = true;
    }
  }
}

// Adds a fault of the controller to a fault of the cluster. Without --thorough, that happens only
// at each kind of write that the reference run lacks and that does more than report a status.
void Plan::AddFaultsInRecovery(const Segment& failure, std::vector<PlannedRun>& runs) const {
  const Fault& fault = failure.request.fault;
  if (fault.trigger().has_write() || ActionOf(fault).removes_inputs) return;
  const bool is_thorough = planner_.options().thorough;
  const std::vector<WriteRecord>& writes = failure.record->writes;
  std::vector<size_t> targets;
  std::set<std::string> groups = usual_;
  for (size_t i = failure.record->observations.impact().writes(); i < writes.size(); ++i) {
    const WriteRecord& write = writes[i];
    if (!IsEffectOfController(write) || write.step() != StepOf(fault)) continue;
    const bool is_new_action =
        write.subresource() != "status" && groups.insert(GroupOf(write)).second;
    if (is_new_action || is_thorough) targets.push_back(i);
  }
  if (targets.empty()) return;
  if (ActionOf(fault).lasts || is_thorough) {
    for (RunRequest& request : planner_.RunsBeside(failure, targets))
      runs.push_back({{}, std::move(request)});
  }
  if (ActionOf(fault).lasts) return;
  for (const Segment& crash : CrashesOf(failure, snapshots_)) {
    if (!EndsConverged(crash) && absl::c_binary_search(targets, crash.writes - 1))
      Continue({crash}, runs);
  }
}

// Crashes the controller again at each kind of write that only its recovery makes. Doing so after
// the others too would take a number of runs that is quadratic in the writes.
void Plan::AddSecondCrashes(History history, std::vector<PlannedRun>& runs) {
  const Segment whole = history.back();
  std::set<std::string> groups = usual_;
  for (const Segment& crash : CrashesOf(whole, snapshots_)) {
    if (EndsConverged(crash)) break;
    const WriteRecord& write = whole.record->writes[crash.writes - 1];
    if (write.by() == WriteRecord::CLUSTER || write.by() == WriteRecord::USER) continue;
    history.back() = crash;
    const bool is_new_group = groups.insert(GroupOf(write)).second;
    if (is_new_group && !states_.contains(KeyOf(history))) Continue(history, runs);
  }
}

}  // namespace try_
