#include "try/search/recording.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "try/search/reference.h"
#include "try/search/replayer.h"
#include "try/search/schedule.h"
#include "try/state/targets.h"

namespace try_ {

namespace {

// A difference goes on to change later lines, so few digits are enough.
constexpr size_t kDigits = 4;

// Keeps the runs of an exact replay apart from the cached ones of a later search.
constexpr uint32_t kExactRepetition = UINT32_MAX;

std::string DigestsOf(const std::vector<std::string>& trace) {
  std::string digests;
  for (const std::string& line : trace) digests += line.substr(0, kDigits);
  return digests;
}

std::optional<std::string> FirstDifferenceFrom(const std::string& digests,
                                               const std::vector<std::string>& trace) {
  const std::string found = DigestsOf(trace);
  if (found == digests) return std::nullopt;
  const size_t line =
      (std::mismatch(found.begin(), found.end(), digests.begin(), digests.end()).first -
       found.begin()) /
      kDigits;
  if (line == trace.size()) return absl::StrCat("request ", line + 1, ", which is no longer made");
  const std::vector<std::string> parts = absl::StrSplit(trace[line], absl::MaxSplits(' ', 2));
  return absl::StrCat("request ", line + 1, ", ", parts.back());
}

// Returns the snapshots of a run, with which a later one identifies its stale state.
std::vector<std::string> StatesOf(const Segment& run) {
  std::vector<std::string> states = {run.request.snapshot};
  for (const WriteRecord& write : run.record->writes) states.push_back(write.snapshot());
  return states;
}

// Returns the value of Schedule.stacks.
std::string DigestOfStacks(History history, const RunRecord& reference) {
  history.push_back(WholeRun({}, reference));
  std::string lines;
  for (const Segment& segment : history) {
    for (const WriteRecord& write : segment.record->writes) lines += CallSiteOf(write);
  }
  return lines.empty() ? "" : base::Sha256Hex(lines);
}

absl::Status Differs(const std::string& what) {
  return absl::FailedPreconditionError("the replay differs from the recording at " + what);
}

Shortcuts ShortcutsOf(const schedule::Recording& recording) {
  return recording.avoids_long_jumps() ? Shortcuts::kLearned : Shortcuts::kLongJumps;
}

// Returns the request for `run`, which continues the history `before`.
absl::StatusOr<RunRequest> RecordedRequest(const schedule::Run& run, const History& before,
                                           const PlannerOptions& options) {
  RunRequest request = {.snapshot = before.empty() ? options.start : before.back().snapshot,
                        .fault = FaultOf(run, options.workload),
                        .seed = run.recording().seed(),
                        .repetition = kExactRepetition,
                        .shortcuts = ShortcutsOf(run.recording()),
                        .old_version = run.old_version(),
                        .replaces_pod = run.recording().replaces_pod()};
  if (!ActionOf(request.fault).serves_old_state) return request;
  const size_t stale_writes = run.recording().stale_writes();
  if (before.empty() || stale_writes > before[0].record->writes.size())
    return Differs("its stale state");
  request.fault.set_snapshot(StatesOf(before[0])[stale_writes]);
  return request;
}

// Returns the prefix of `whole` that ends in the crash of `run`. Generated names are recognized
// only after the reference runs, so the crash point is found by its position.
absl::StatusOr<Segment> RecordedCrash(const schedule::Run& run, const Segment& whole,
                                      SnapshotStore& snapshots) {
  const schedule::Recording& recording = run.recording();
  for (Segment& crash : CrashesOf(whole, snapshots)) {
    if (crash.writes != recording.writes() || crash.converged != recording.converged()) continue;
    crash.crash_text = Describe(run.crash());
    return crash;
  }
  return Differs("its crash point");
}

// The finding's descriptions of the faults also say what their writes change.
void UseDescriptionsOf(const reports::CauseReport& finding, History& history) {
  if (std::cmp_not_equal(FaultsIn(history).size(), finding.injected_faults_size())) return;
  auto next = finding.injected_faults().begin();
  for (Segment& segment : history) {
    if (!segment.fault_text.empty()) segment.fault_text = *next++;
    if (!segment.crash_text.empty()) segment.crash_text = *next++;
  }
}

schedule::Recording RecordingOf(const Segment& segment, const Segment& first,
                                const SnapshotStore& snapshots) {
  schedule::Recording recording;
  recording.set_avoids_long_jumps(segment.request.shortcuts == Shortcuts::kLearned);
  recording.set_replaces_pod(segment.request.replaces_pod);
  recording.set_seed(segment.request.seed);
  if (const Fault& fault = segment.request.fault; ActionOf(fault).serves_old_state) {
    const std::vector<std::string> states = StatesOf(first);
    const auto stale = absl::c_find(states, fault.snapshot());
    STOPGAP_CHECK(stale != states.end(), "a stale state is a state of the first run");
    recording.set_stale_writes(static_cast<uint32_t>(stale - states.begin()));
  }
  if (segment.crashed) {
    recording.set_writes(static_cast<uint32_t>(segment.writes));
    recording.set_converged(static_cast<uint32_t>(segment.converged));
  }
  recording.set_trace(DigestsOf(snapshots.TraceOf(*segment.record)));
  return recording;
}

}  // namespace

schedule::Schedule RecordedScheduleOf(const History& history, const RunRecord& reference,
                                      const WorkerPool& pool, SnapshotStore& snapshots) {
  schedule::Schedule schedule = ScheduleOf(history, snapshots);
  for (int at = 0; at < schedule.runs_size(); ++at) {
    *schedule.mutable_runs(at)->mutable_recording() =
        RecordingOf(history[at], history[0], snapshots);
  }
  schedule.mutable_longest_wait_ms()->Assign(pool.longest_wait_ms().begin(),
                                             pool.longest_wait_ms().end());
  schedule.mutable_locks()->Assign(pool.locks().begin(), pool.locks().end());
  schedule.set_predicts_commits(!pool.known_commits().empty());
  schedule.set_stacks(DigestOfStacks(history, reference));
  if (history[0].record != &reference)
    schedule.set_reference_trace(DigestsOf(snapshots.TraceOf(reference)));
  return schedule;
}

absl::StatusOr<History> Repeat(const schedule::Schedule& schedule, const PlannerOptions& options,
                               WorkerPool& pool, SnapshotStore& snapshots) {
  STOPGAP_CHECK(!schedule.runs().empty(), "a schedule has at least one run");
  pool.set_longest_wait_ms({schedule.longest_wait_ms().begin(), schedule.longest_wait_ms().end()});
  pool.set_locks({schedule.locks().begin(), schedule.locks().end()});
  if (schedule.predicts_commits()) LearnCommits(options.start, pool);
  History history;
  for (const schedule::Run& run : schedule.runs()) {
    ASSIGN_OR_RETURN(const RunRequest request, RecordedRequest(run, history, options));
    ASSIGN_OR_RETURN(Segment segment, Execute(request, pool));
    std::vector<std::string> trace = snapshots.TraceOf(*segment.record);
    if (run.recording().may_be_cut())
      trace.resize(std::min(trace.size(), run.recording().trace().size() / kDigits));
    if (const auto difference = FirstDifferenceFrom(run.recording().trace(), trace)) {
      return Differs(absl::StrCat(*difference, ", in run ", history.size() + 1));
    }
    if (run.has_crash()) {
      ASSIGN_OR_RETURN(segment, RecordedCrash(run, segment, snapshots));
    }
    history.push_back(std::move(segment));
  }
  const RunRecord* without_faults = history[0].record;
  if (schedule.has_reference_trace()) {  // The finding is a difference from it.
    ASSIGN_OR_RETURN(const Segment reference,
                     Execute({.snapshot = options.start, .repetition = kExactRepetition}, pool));
    if (const auto difference =
            FirstDifferenceFrom(schedule.reference_trace(), snapshots.TraceOf(*reference.record))) {
      return Differs(*difference + ", in the run without faults");
    }
    without_faults = reference.record;
  }
  if (DigestOfStacks(history, *without_faults) != schedule.stacks())
    return Differs("the source lines of its writes");
  UseDescriptionsOf(schedule.finding(), history);
  return history;
}

std::optional<std::string> FirstDifference(const RunRecord& a, const RunRecord& b,
                                           const SnapshotStore& snapshots) {
  return FirstDifferenceFrom(DigestsOf(snapshots.TraceOf(a)), snapshots.TraceOf(b));
}

}  // namespace try_
