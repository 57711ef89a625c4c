#include "try/search/planner.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "try/oracles/permitted.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// Sample sizes without --thorough.
constexpr size_t kTerminationsMax = 2;
constexpr size_t kStaleSamplesAtEnd = 10;
constexpr size_t kStaleSamplesEarlier = 3;

constexpr std::array kPodFaults = {Fault::Kind::kKilledContainer, Fault::Kind::kDeletedPod};
constexpr uint32_t kThoroughOrders = 32;
constexpr uint32_t kWatchDelaySeconds = 5;
constexpr uint32_t kDowntimeSeconds = 60;  // Longer than a Pod's default grace period.

// Returns up to `most` evenly spaced elements, including the first and the last. Requires most > 1.
std::vector<size_t> Spread(const std::vector<size_t>& all, size_t most) {
  if (all.size() <= most) return all;
  std::vector<size_t> some;
  for (size_t i = 0; i < most; ++i) some.push_back(all[i * (all.size() - 1) / (most - 1)]);
  return some;
}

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
    for (const uint32_t code : {504u, 403u})
      faults.push_back({.kind = Fault::Kind::kFailedRead, .target = kind, .code = code});
  }
  for (const std::string& kind : reference.listed_custom)
    faults.push_back({.kind = Fault::Kind::kFailedRead, .target = kind, .code = 404});
}

// Keeps the first fault of each kind for each verb on each kind of object, unless `keeps_all`.
std::vector<Fault> OncePerKindOfWrite(std::vector<Fault> faults, bool keeps_all) {
  std::set<Fault> seen;
  std::erase_if(faults, [&](Fault general) {
    general.write = {.verb = general.write.verb,
                     .group = general.write.group,
                     .kind = general.write.kind,
                     .subresource = general.write.subresource};
    return !keeps_all && !seen.insert(general).second;
  });
  return faults;
}

std::string FaultTextOf(const Fault& fault) {
  return fault.kind == Fault::Kind::kNone ? "" : Describe(fault);
}

}  // namespace

bool IsReferencePrefix(const History& history) {
  return history.size() == 1 && history[0].request.fault.kind == Fault::Kind::kNone &&
         !history[0].request.old_version;
}

std::string DescribeSteps(const std::vector<std::string>& workload, size_t first, size_t count) {
  std::vector<std::string> labels;
  for (size_t i = first; i < first + count; ++i) {
    labels.push_back(absl::StrCat("step ", i + 1, " (", workload[i], ")"));
  }
  return absl::StrJoin(labels, " and ");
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

Fault::Kind KindOf(const PlannedRun& run) {
  const bool follows_shutdown = !run.before.empty() && !run.before.back().crashed;
  const Fault::Kind kind = run.request.fault.kind;
  return kind == Fault::Kind::kNone && follows_shutdown ? Fault::Kind::kTermination : kind;
}

bool Planner::Selects(Fault::Kind kind) const {
  using enum Fault::Kind;
  if (!options_.faults.empty()) return options_.faults.contains(DefinitionOf(kind).key);
  if (kind == kBusyCluster && options_.busy) return true;
  return options_.thorough || kind != kBusyCluster;
}

std::string Planner::WhyUnplanned(Fault::Kind kind, const RunRecord& reference) const {
  using enum Fault::Kind;
  if (!Selects(kind))
    return options_.faults.empty() ? "only with --thorough" : "not selected by `faults`";
  const bool needs_all_writes = absl::c_linear_search(
      std::array{kStaleState, kRace, kFailedRead, kDelayedWatch, kDisconnectedWatch, kMissedSteps,
                 kLostLease, kStepDuringDelay},
      kind);
  if (needs_all_writes && IsFocused(reference)) return "excluded by `focus`";
  const bool has_only_clients =
      !options_.workload.empty() && options_.client_steps.size() == options_.workload.size();
  if (AppliesSteps(kind) && has_only_clients) return "each step runs a client";
  switch (kind) {
    case kKilledContainer:
    case kDeletedPod:
      return "no long-running Pod has a container from `images`";
    case kNone:
    case kLostResponse:
    case kLostRequest:
    case kRejectedWrite:
    case kTermination:
      return "the controller makes no change that is in focus and not periodic";
    case kStaleState:
      return reference.stale_readable.empty() ? "no read permits a stale response"
                                              : "no kind that may be read stale ever changes";
    case kEarlyStep:
      return "the workload has no steps";
    case kStepAfterWrite:
    case kStepDuringRetry:
      return options_.workload.empty() ? "the workload has no steps"
                                       : "no write precedes a step that can be early";
    case kStepDuringDelay:
      return options_.workload.empty() ? "the workload has no steps"
                                       : "no watched object changes before the last step";
    case kMissedSteps:
      return options_.workload.empty() ? "the workload has no steps"
                                       : "the controller watches nothing";
    case kDowntime:
    case kBusyCluster:
      return "no write leaves work to the built-in controllers";
    case kFailedRead:
      return "the controller reads only through informers";
    case kDelayedWatch:
      return "no watched object changes";
    case kDisconnectedWatch:
      return "no watched object changes twice in one step";
    case kPausedLeader:
    case kSecondProcess:
    case kLostLease:
      return WorksAsLeader(reference) ? "two processes cannot share the host's network"
                                      : "no work under a leader election lock was seen";
    case kConflict:
      return "no targeted write names a resourceVersion";
    case kDeletedChild:
      return "the controller creates no lasting object";
    case kUndoneWrite:
      return "the controller updates no lasting object of its own";
    case kRace:
    case kNoClusterFaults:
      break;
  }
  STOPGAP_UNREACHABLE("a kind of fault is missing from the plan for no reason");
}

std::vector<RunRequest> Planner::RunsAfter(const History& history,
                                           const RunRecord& reference) const {
  std::vector<Fault> faults;
  if (history.empty()) {
    AddWriteFaults(reference, faults);
    AddFailedReads(reference, faults);
    if (!IsFocused(reference)) AddWatchFaults(reference, faults);
    AddConcurrencyFaults(reference, faults);
    AddPodFaults(reference, faults);
    AddSteps({.kind = Fault::Kind::kEarlyStep}, 0, faults);
  } else {
    AddRestartFaults(history, faults);
  }
  const std::string& snapshot = history.empty() ? options_.start : history.back().snapshot;
  std::vector<RunRequest> runs;
  const bool follows_crash = !history.empty() && history.back().crashed;
  const bool follows_shutdown = !history.empty() && !follows_crash;
  if (follows_shutdown || (follows_crash && Selects(Fault::Kind::kNone)))
    runs.push_back({.snapshot = snapshot});
  for (const Fault& fault : faults) {
    // Each order has other random numbers too, which decide the order of a loop over a map.
    if (Selects(fault.kind))
      runs.push_back({.snapshot = snapshot, .fault = fault, .seed = fault.order});
  }
  return runs;
}

// Returns the indexes of the writes at which to inject faults other than a crash.
std::vector<size_t> Planner::TargetsIn(const RunRecord& record) const {
  std::map<std::string, std::vector<size_t>> groups;
  for (size_t i = 0; i < record.writes.size(); ++i) {
    const WriteRecord& write = record.writes[i];
    if (IsFaultTarget(write) || write.by() == WriteRecord::USER)
      groups[absl::StrCat(write.step(), " ", GroupOf(write))].push_back(i);
  }
  std::set<size_t> targets;
  for (const auto& [name, members] : groups) {
    if (options_.thorough) targets.insert(members.begin(), members.end());
    targets.insert({members.front(), members.back()});
  }
  return {targets.begin(), targets.end()};
}

void Planner::AddWriteFaults(const RunRecord& reference, std::vector<Fault>& faults) const {
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots_);
  std::vector<size_t> changes = TargetsIn(reference);
  std::erase_if(changes, [&](size_t i) { return targets[i].by != WriteRecord::CONTROLLER; });
  for (const size_t i : changes) {
    faults.push_back({.kind = Fault::Kind::kLostResponse, .write = targets[i]});
    faults.push_back({.kind = Fault::Kind::kLostRequest, .write = targets[i]});
    AddBusySteps(reference, targets[i], faults);
  }
  AddRejections(reference, faults);
  for (Fault& fault : OncePerKindOfWrite(InterferencesWith(reference), options_.thorough))
    faults.push_back(std::move(fault));
  // SIGTERM usually leaves the same state as a crash, so a sample is enough.
  for (const size_t i : options_.thorough ? changes : Spread(changes, kTerminationsMax)) {
    faults.push_back({.kind = Fault::Kind::kTermination, .write = targets[i]});
  }
}

// Adds the faults in which the next step meets a controller that still remembers its work on the
// last one. A deletion is also followed at once by the step after it, which may reuse the name.
void Planner::AddBusySteps(const RunRecord& reference, const WriteTarget& target,
                           std::vector<Fault>& faults) const {
  const auto next = static_cast<size_t>(target.step);
  AddSteps({.kind = Fault::Kind::kStepAfterWrite, .write = target}, next, faults);
  AddSteps({.kind = Fault::Kind::kStepDuringRetry, .write = target}, next, faults);
  const bool next_deletes = absl::c_any_of(reference.writes, [&](const WriteRecord& one) {
    return one.by() == WriteRecord::USER && one.step() == target.step && one.verb() == "delete";
  });
  if (next_deletes || options_.thorough)
    AddSteps({.kind = Fault::Kind::kStepAfterWrite, .write = target, .steps = 2}, next, faults);
}

// Returns the index of the controller's first write of each group, whatever its step.
std::vector<size_t> Planner::FirstOfEachGroup(const RunRecord& reference) const {
  std::vector<size_t> indexes;
  std::set<std::string> groups;
  for (const size_t i : TargetsIn(reference)) {
    const WriteRecord& write = reference.writes[i];
    if (write.by() != WriteRecord::CONTROLLER) continue;
    if (groups.insert(GroupOf(write)).second || options_.thorough) indexes.push_back(i);
  }
  return indexes;
}

// Most controllers treat these errors of the API server alike, so the codes take turns. A call to
// the application gets each code, because its client has its own handling of errors.
void Planner::AddRejections(const RunRecord& reference, std::vector<Fault>& faults) const {
  constexpr std::array kCodes = {403u, 429u, 500u};
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots_);
  size_t turn = 0;
  for (const size_t i : FirstOfEachGroup(reference)) {
    std::vector<uint32_t> codes(kCodes.begin(), kCodes.end());
    if (targets[i].verb == "exec") {
      codes = {500};
    } else if (!options_.thorough && targets[i].group != "application") {
      codes = {kCodes[turn++ % kCodes.size()]};
    }
    for (const uint32_t code : codes)
      faults.push_back({.kind = Fault::Kind::kRejectedWrite, .write = targets[i], .code = code});
  }
}

// Returns the faults in which another actor writes, for each group of writes.
std::vector<Fault> Planner::InterferencesWith(const RunRecord& reference) const {
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots_);
  const Segment whole = WholeRun({.snapshot = options_.start}, reference);
  std::vector<Fault> faults;
  for (const size_t i : FirstOfEachGroup(reference)) {
    if (reference.writes[i].conditional())
      faults.push_back({.kind = Fault::Kind::kConflict, .write = targets[i]});
    const Object* child = ChildWrittenBy(reference, i);
    if (child == nullptr) continue;
    faults.push_back({.kind = Fault::Kind::kDeletedChild, .write = targets[i]});
    const bool is_update = snapshots_.Get(StateBefore(whole, i)).FindUid(child->uid) != nullptr;
    if (is_update) faults.push_back({.kind = Fault::Kind::kUndoneWrite, .write = targets[i]});
  }
  return faults;
}

std::vector<std::string> Planner::Omissions(const RunRecord& reference) const {
  const std::vector<Fault> all = InterferencesWith(reference);
  const std::vector<Fault> kept = OncePerKindOfWrite(all, options_.thorough);
  std::set<std::string> keys;
  for (const Fault& fault : all) {
    if (Selects(fault.kind) && !absl::c_linear_search(kept, fault))
      keys.insert(DefinitionOf(fault.kind).key);
  }
  std::vector<std::string> omissions;
  if (options_.thorough) return omissions;
  if (!keys.empty())
    omissions.push_back(absl::StrJoin(keys, ", ") + " at more than one write to a kind");
  const size_t changes = absl::c_count_if(TargetsIn(reference), [&](size_t i) {
    return reference.writes[i].by() == WriteRecord::CONTROLLER;
  });
  if (Selects(Fault::Kind::kTermination) && changes > kTerminationsMax)
    omissions.push_back(absl::StrCat("shutdown at more than ", kTerminationsMax, " writes"));
  if (Selects(Fault::Kind::kStaleState) && !reference.stale_readable.empty())
    omissions.emplace_back("stale-state from before each write");
  if (Selects(Fault::Kind::kRejectedWrite) && changes > 0)
    omissions.emplace_back("rejected-write with each status code at each write");
  const bool stops_pods = absl::c_any_of(kPodFaults, [&](auto kind) { return Selects(kind); });
  if (stops_pods && !Failovers(reference).empty())
    omissions.emplace_back("killed-container, deleted-pod for each Pod at each write");
  return omissions;
}

// A child is an object that only the controller creates, and that lasts until convergence. Returns
// null if the write is to another object or to a subresource.
const Object* Planner::ChildWrittenBy(const RunRecord& reference, size_t index) const {
  const WriteRecord& write = reference.writes[index];
  const Subject subject = snapshots_.SubjectOf(write);
  const Object* object = snapshots_.Get(write.snapshot()).Find(subject);
  if (!write.subresource().empty() || object == nullptr || object->is_deleting) return nullptr;
  const auto point = absl::c_find_if(
      reference.converged, [&](const protocol::Converged& one) { return one.writes() > index; });
  const bool lasts = point != reference.converged.end() &&
                     snapshots_.Get(point->snapshot()).FindUid(object->uid) != nullptr;
  const bool is_initial = snapshots_.Get(options_.start).Find(subject) != nullptr;
  const bool has_other_author = absl::c_any_of(reference.writes, [&](const WriteRecord& other) {
    const bool is_same_object = other.kind() == write.kind() && other.name() == write.name();
    const bool cluster_creates = other.by() == WriteRecord::CLUSTER && other.verb() == "create";
    return is_same_object && (other.by() == WriteRecord::USER || cluster_creates);
  });
  return lasts && !is_initial && !has_other_author ? object : nullptr;
}

// Delays the watch on each kind that changes. Disconnects it in each workload step in which an
// object changes twice, because only then is there an intermediate state to miss.
void Planner::AddWatchFaults(const RunRecord& reference, std::vector<Fault>& faults) const {
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots_);
  std::map<int32_t, WriteTarget> first;  // The controller's first write, by step.
  std::set<std::string> changed_objects;
  std::set<Fault> found, delays_in_steps;
  for (size_t i = 0; i < targets.size(); ++i) {
    const WriteRecord& write = reference.writes[i];
    if (!IsSignificant(write)) continue;
    if (write.by() == WriteRecord::CONTROLLER) first.emplace(write.step(), targets[i]);
    const std::string kind = KindOf(write);
    if (!absl::c_linear_search(reference.notified, kind)) continue;
    found.insert(
        {.kind = Fault::Kind::kDelayedWatch, .target = kind, .seconds = kWatchDelaySeconds});
    if (write.by() == WriteRecord::USER) continue;
    delays_in_steps.insert({.kind = Fault::Kind::kStepDuringDelay,
                            .write = {.step = write.step()},
                            .target = kind,
                            .seconds = kWatchDelaySeconds});
    if (!first.contains(write.step())) continue;
    const std::string object =
        absl::StrCat(write.step(), " ", kind, " ", write.namespace_(), "/", write.name());
    const bool is_first_change = changed_objects.insert(object).second;
    if (is_first_change && !options_.thorough) continue;
    found.insert(
        {.kind = Fault::Kind::kDisconnectedWatch, .write = first[write.step()], .target = kind});
  }
  faults.insert(faults.end(), found.begin(), found.end());
  for (const Fault& fault : delays_in_steps)
    AddSteps(fault, static_cast<size_t>(fault.write.step), faults);
  for (size_t step = 0; step < options_.workload.size() && !reference.watched.empty(); ++step) {
    const WriteTarget point = {.step = static_cast<int32_t>(step)};
    for (const uint32_t steps : {1u, 2u})
      AddSteps({.kind = Fault::Kind::kMissedSteps, .write = point, .steps = steps}, step, faults);
  }
}

void Planner::AddConcurrencyFaults(const RunRecord& reference, std::vector<Fault>& faults) const {
  for (uint32_t order = 1; order <= (options_.thorough ? kThoroughOrders : kOrders); ++order) {
    if (!IsFocused(reference)) faults.push_back({.kind = Fault::Kind::kRace, .order = order});
  }
  if (options_.can_run_twice && WorksAsLeader(reference)) {
    faults.push_back({.kind = Fault::Kind::kPausedLeader});
    faults.push_back({.kind = Fault::Kind::kSecondProcess});
  }
  if (WorksAsLeader(reference) && !IsFocused(reference)) {
    // The Lease is lost before the first step, if there is one.
    const size_t steps = options_.thorough ? std::max<size_t>(options_.workload.size(), 1) : 1;
    for (int32_t step = 0; std::cmp_less(step, steps); ++step)
      faults.push_back({.kind = Fault::Kind::kLostLease, .write = {.step = step}});
  }
  const bool leaves_work_to_cluster = absl::c_any_of(reference.writes, [](const WriteRecord& one) {
    return one.by() == WriteRecord::CONTROLLER && IsSignificant(one) && one.cluster_pending();
  });
  if (leaves_work_to_cluster) faults.push_back({.kind = Fault::Kind::kBusyCluster});
}

// Returns each Pod or each container, for one of kPodFaults.
std::vector<PodTarget> Planner::PodTargetsOf(Fault::Kind kind, const RunningPods& running) const {
  std::vector<PodTarget> pods;
  std::map<std::string, uint32_t> counts;
  for (const protocol::RunningPod& pod : running) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(pod.name(), '/');
    const Subject subject = snapshots_.SubjectOf("Pod", parts.first, parts.second);
    const std::string pattern = absl::StrCat(subject.name_space, "/", subject.name);
    const uint32_t index = counts[pattern]++;
    STOPGAP_CHECK(!pod.containers().empty(), "a running Pod has a container");
    if (kind == Fault::Kind::kDeletedPod) {
      pods.push_back({pattern, index});
    } else {
      for (const std::string& name : pod.containers()) pods.push_back({pattern, index, name});
    }
  }
  return pods;
}

std::vector<RunRequest> Planner::Failovers(const RunRecord& reference) const {
  std::set<RunRequest> runs;
  for (const protocol::Converged& point : reference.converged) {
    snapshots_.Get(point.snapshot());  // Records the generated names.
    for (const Fault::Kind kind : kPodFaults) {
      for (const PodTarget& pod : PodTargetsOf(kind, point.running_pods())) {
        const Fault fault = {.kind = kind, .write = {.step = point.step()}, .pod = pod};
        runs.insert({.snapshot = options_.start, .fault = fault});
      }
    }
  }
  return {runs.begin(), runs.end()};
}

// Stops each Pod and each container at each convergence point. At the first write of each verb and
// kind in a step, they take turns.
void Planner::AddPodFaults(const RunRecord& reference, std::vector<Fault>& faults) const {
  if (!options_.has_images) return;
  for (const RunRequest& run : Failovers(reference)) faults.push_back(run.fault);
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots_);
  std::set<std::string> seen;
  std::set<Fault> found;
  size_t turn = 0;
  for (const size_t i : TargetsIn(reference)) {
    const WriteRecord& write = reference.writes[i];
    if (write.by() != WriteRecord::CONTROLLER || write.running_pods().empty()) continue;
    const bool is_first_of_kind =
        seen.insert(absl::StrCat(write.step(), " ", write.verb(), " ", KindOf(write))).second;
    if (!is_first_of_kind && !options_.thorough) continue;
    for (size_t k = 0; k < kPodFaults.size(); ++k) {
      std::vector<PodTarget> pods = PodTargetsOf(kPodFaults[k], write.running_pods());
      if (!options_.thorough) pods = {pods[(turn + k) % pods.size()]};
      for (const PodTarget& pod : pods)
        found.insert({.kind = kPodFaults[k], .write = targets[i], .pod = pod});
    }
    ++turn;
  }
  faults.insert(faults.end(), found.begin(), found.end());
}

void Planner::AddRestartFaults(const History& history, std::vector<Fault>& faults) const {
  const Segment& last = history.back();
  const bool converged = EndsConverged(last);
  if (!options_.thorough) {
    const bool is_first_crash = history.size() == 1 && last.crashed;
    if (!is_first_crash) return;
    const bool is_at_target =
        converged || absl::c_binary_search(TargetsIn(*last.record), last.writes - 1);
    if (!is_at_target) return;
  }
  if (!converged && last.writes > 0) {
    // After one of its own writes, the cluster would reach the same state as after the write that
    // started its work.
    const WriteRecord& write = last.record->writes[last.writes - 1];
    const bool has_work = write.cluster_pending() || write.awaits_pod();
    if (options_.thorough || (has_work && write.by() != WriteRecord::CLUSTER)) {
      faults.push_back({.kind = Fault::Kind::kDowntime, .seconds = kDowntimeSeconds});
    }
  }
  // The oracle has no expected state for an upgrade that is combined with an early step.
  if (history[0].request.old_version) return;
  // At a convergence point, one early step is the same as a crash after the user's write.
  AddSteps({.kind = Fault::Kind::kEarlyStep, .steps = converged ? 2u : 1u},
           static_cast<size_t>(snapshots_.Get(last.snapshot).steps_done), faults);
  if (!IsReferencePrefix(history)) return;
  if ((converged || options_.thorough) && !IsFocused(*last.record))
    faults.push_back({.kind = Fault::Kind::kRace, .order = 1});
  if (!converged) return;
  if (!IsFocused(*last.record)) AddStaleStates(last, faults);
  if (last.converged == 1 || options_.thorough) AddFailedReads(*last.record, faults);
  if (!options_.thorough || options_.has_images) return;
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
                        .snapshot = StateBefore(past, i),
                        .refuses_streaming = record.streams_lists});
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
  const auto client = options_.client_steps.lower_bound(first);
  if (client != options_.client_steps.end() && *client < first + fault.steps) return;
  fault.step_labels = DescribeSteps(options_.workload, first, fault.steps);
  faults.push_back(std::move(fault));
}

}  // namespace try_
