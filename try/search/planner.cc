#include "try/search/planner.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/search/targets.h"

namespace try_ {
namespace {

// Sample sizes without --thorough.
constexpr size_t kTerminationsMax = 4;
constexpr size_t kStaleSamplesAtEnd = 10;
constexpr size_t kStaleSamplesEarlier = 3;
// Longer than a Pod's default grace period.
constexpr uint32_t kDowntimeSeconds = 60;
constexpr uint32_t kWatchDelaySeconds = 5;

// Returns the indexes of the controller's significant writes among the first `count` writes.
std::vector<size_t> ControllerChanges(const RunRecord& record, size_t count) {
  std::vector<size_t> indexes;
  for (size_t i = 0; i < count; ++i) {
    const WriteRecord& write = record.writes[i];
    if (write.by() == WriteRecord::CONTROLLER && IsFaultTarget(write)) indexes.push_back(i);
  }
  return indexes;
}

const std::string& StateBefore(const Segment& segment, size_t index) {
  while (index-- > 0) {
    const std::string& snapshot = segment.record->writes[index].snapshot();
    if (!snapshot.empty()) return snapshot;
  }
  return segment.request.snapshot;
}

// A stale state is identified by the index of the first write that it lacks. Returns the states
// that precede or show a deletion, and those that precede a workload step.
std::set<size_t> CriticalStaleStates(const Segment& past, SnapshotStore& snapshots) {
  std::set<size_t> states;
  for (size_t i = 0; i < past.writes; ++i) {
    const WriteRecord& write = past.record->writes[i];
    if (!IsSignificant(write)) continue;
    if (write.by() == WriteRecord::USER) states.insert(i);
    if (snapshots.Removes(StateBefore(past, i), write.snapshot())) states.insert({i, i + 1});
  }
  return states;
}

// Merges the stale states that look the same to a reader of `kinds`, and drops those that look
// current.
std::set<size_t> DistinctViews(const Segment& past, const std::set<size_t>& states,
                               const std::vector<std::string>& kinds) {
  const auto is_visible = [&](const WriteRecord& write) {
    return IsSignificant(write) && write.verb() != "exec" &&
           absl::c_linear_search(kinds, KindOf(write));
  };
  std::set<size_t> views;
  for (size_t i : states) {
    while (i < past.writes && !is_visible(past.record->writes[i])) ++i;
    if (i < past.writes) views.insert(i);
  }
  return views;
}

// --focus selects writes, so it excludes the faults that affect reads and watches.
bool IsFocused(const RunRecord& record) {
  return absl::c_any_of(record.writes, [](const auto& write) { return write.out_of_focus(); });
}

void AddFailedReads(const RunRecord& reference, std::vector<Fault>& faults) {
  if (IsFocused(reference)) return;
  for (const std::string& kind : reference.read_directly) {
    faults.push_back({.kind = Fault::Kind::kFailedRead, .target = kind});
  }
}

std::string FaultTextOf(const Fault& fault) {
  return fault.kind == Fault::Kind::kNone ? "" : Describe(fault, {LabelOf(fault.write)});
}

}  // namespace

std::vector<size_t> Spread(const std::vector<size_t>& all, size_t most) {
  if (all.size() <= most) return all;
  std::vector<size_t> some;
  for (size_t i = 0; i < most; ++i) some.push_back(all[i * (all.size() - 1) / (most - 1)]);
  return some;
}

bool IsReferencePrefix(const History& history) {
  return history.size() == 1 && history[0].request.fault.kind == Fault::Kind::kNone &&
         !history[0].request.old_version;
}

std::string LabelOf(const RunRequest& request) {
  if (request.old_version) return "start the old version";
  const std::string fault = FaultTextOf(request.fault);
  return fault.empty() ? "start" : "start, and " + fault;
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
  segment.fault_text = request.old_version ? "the old version runs" : FaultTextOf(request.fault);
  return segment;
}

std::vector<RunRequest> Planner::RunsAfter(const History& history,
                                           const RunRecord& reference) const {
  std::vector<Fault> faults = {Fault{}};
  if (history.empty()) {
    AddWriteFaults(reference, faults);
    AddFailedReads(reference, faults);
    if (!IsFocused(reference)) AddWatchFaults(reference, faults);
    AddConcurrencyFaults(reference, faults);
    AddSteps({.kind = Fault::Kind::kEarlyStep}, 0, faults);
  } else {
    AddRestartFaults(history, faults);
  }
  const std::string& snapshot = history.empty() ? options_.start : history.back().snapshot;
  std::vector<RunRequest> runs;
  for (const Fault& fault : faults) runs.push_back({.snapshot = snapshot, .fault = fault});
  if (history.empty() && options_.upgrade) {
    runs.push_back({.snapshot = snapshot, .old_version = true});
  }
  return runs;
}

void Planner::AddWriteFaults(const RunRecord& reference, std::vector<Fault>& faults) const {
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots_);
  const std::vector<size_t> changes = ControllerChanges(reference, targets.size());
  for (const size_t i : changes) {
    faults.push_back({.kind = Fault::Kind::kLostResponse, .write = targets[i]});
    faults.push_back({.kind = Fault::Kind::kLostRequest, .write = targets[i]});
    if (!options_.thorough) continue;
    for (const uint32_t code : {409u, 403u, 429u, 500u}) {
      faults.push_back({.kind = Fault::Kind::kRejectedWrite, .write = targets[i], .code = code});
    }
  }
  // SIGTERM usually leaves the same state as a crash, so a sample is enough.
  for (const size_t i : options_.thorough ? changes : Spread(changes, kTerminationsMax)) {
    faults.push_back({.kind = Fault::Kind::kTermination, .write = targets[i]});
  }
}

// Delays the watch on each kind that changes. Disconnects it in each workload step in which an
// object changes twice, because only then is there an intermediate state to miss.
void Planner::AddWatchFaults(const RunRecord& reference, std::vector<Fault>& faults) const {
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots_);
  std::map<int32_t, WriteTarget> first;  // The controller's first write, by step.
  std::set<std::string> changed_objects;
  std::set<Fault> found;
  for (size_t i = 0; i < targets.size(); ++i) {
    const WriteRecord& write = reference.writes[i];
    if (!IsSignificant(write)) continue;
    if (write.by() == WriteRecord::CONTROLLER) first.emplace(write.step(), targets[i]);
    const std::string kind = KindOf(write);
    if (!absl::c_linear_search(reference.watched, kind)) continue;
    found.insert(
        {.kind = Fault::Kind::kDelayedWatch, .target = kind, .seconds = kWatchDelaySeconds});
    if (write.by() == WriteRecord::USER || !first.contains(write.step())) continue;
    const std::string object =
        absl::StrCat(write.step(), " ", kind, " ", write.namespace_(), "/", write.name());
    if (changed_objects.insert(object).second && !options_.thorough) continue;
    found.insert(
        {.kind = Fault::Kind::kDisconnectedWatch, .write = first[write.step()], .target = kind});
  }
  faults.insert(faults.end(), found.begin(), found.end());
  for (size_t step = 0; step < options_.workload.size() && !reference.watched.empty(); ++step) {
    const WriteTarget point = {.step = static_cast<int32_t>(step)};
    AddSteps({.kind = Fault::Kind::kMissedSteps, .write = point, .steps = 2}, step, faults);
  }
}

void Planner::AddConcurrencyFaults(const RunRecord& reference, std::vector<Fault>& faults) const {
  if (absl::c_any_of(reference.writes, [](const auto& write) { return write.election(); })) {
    faults.push_back({.kind = Fault::Kind::kPausedLeader});
  }
  if (options_.thorough) faults.push_back({.kind = Fault::Kind::kSecondProcess});
  if (options_.thorough || options_.busy) faults.push_back({.kind = Fault::Kind::kBusyCluster});
}

void Planner::AddRestartFaults(const History& history, std::vector<Fault>& faults) const {
  const Segment& last = history.back();
  const bool converged = EndsConverged(last);
  if (!converged && last.writes > 0) {
    // After one of its own writes, the cluster would reach the same state as after the write that
    // started its work.
    const WriteRecord& write = last.record->writes[last.writes - 1];
    if (options_.thorough || (write.cluster_pending() && write.by() != WriteRecord::CLUSTER)) {
      faults.push_back({.kind = Fault::Kind::kDowntime, .seconds = kDowntimeSeconds});
    }
  }
  // The oracle has no expected state for an upgrade that is combined with an early step.
  if (history[0].request.old_version) return;
  // At a convergence point, one early step is the same as a crash after the user's write.
  AddSteps({.kind = Fault::Kind::kEarlyStep, .steps = converged ? 2u : 1u},
           static_cast<size_t>(snapshots_.Get(last.snapshot).steps_done), faults);
  if (!converged || !IsReferencePrefix(history)) return;
  if (!IsFocused(*last.record)) AddStaleStates(last, faults);
  if (last.converged == 1 || options_.thorough) AddFailedReads(*last.record, faults);
  if (!options_.thorough) return;
  for (const uint32_t hours : {1u, 24u * 7}) {
    faults.push_back({.kind = Fault::Kind::kDowntime, .seconds = hours * 3600});
  }
}

// Restarts the controller against a lagging API server, which serves an earlier state of `past`.
void Planner::AddStaleStates(const Segment& past, std::vector<Fault>& faults) const {
  const RunRecord& record = *past.record;
  const std::vector<WriteTarget> targets = TargetsOf(record, snapshots_);
  const auto add = [&](const std::set<size_t>& views, const std::string& kind) {
    for (const size_t i : views) {
      faults.push_back({.kind = Fault::Kind::kStaleState,
                        .write = targets[i],
                        .target = kind,
                        .snapshot = StateBefore(past, i)});
    }
  };
  std::set<size_t> critical = CriticalStaleStates(past, snapshots_);
  for (size_t i = 0; options_.thorough && i < past.writes; ++i) critical.insert(i);

  std::set<size_t> states = critical;
  const size_t samples =
      past.converged == record.converged.size() ? kStaleSamplesAtEnd : kStaleSamplesEarlier;
  for (const size_t i : Spread(ControllerChanges(record, past.writes), samples)) states.insert(i);
  add(DistinctViews(past, states, record.stale_readable), "");

  // Informers catch up independently, so an old desired state can meet the current actual state.
  if (record.stale_readable.size() < 2) return;
  for (const std::string& kind : record.stale_readable) {
    const bool is_desired_state = absl::c_any_of(record.writes, [&](const WriteRecord& write) {
      return write.by() == WriteRecord::USER && KindOf(write) == kind;
    });
    if (is_desired_state) add(DistinctViews(past, critical, {kind}), kind);
  }
}

// Adds `fault` for the workload steps that start at index `first`, if enough of them remain.
void Planner::AddSteps(Fault fault, size_t first, std::vector<Fault>& faults) const {
  if (first + fault.steps > options_.workload.size()) return;
  std::vector<std::string> labels;
  for (size_t i = first; i < first + fault.steps; ++i) {
    labels.push_back(absl::StrCat("step ", i + 1, " (", options_.workload[i], ")"));
  }
  fault.target = absl::StrJoin(labels, " and ");
  faults.push_back(std::move(fault));
}

}  // namespace try_
