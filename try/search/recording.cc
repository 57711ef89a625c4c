#include "try/search/recording.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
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

// Returns the value of Schedule.stacks.
std::string DigestOfStacks(const RunRecord& run, const RunRecord& reference) {
  std::string lines;
  for (const RunRecord* one : {&run, &reference}) {
    for (const WriteRecord& write : one->writes) lines += CallSiteOf(write);
  }
  return lines.empty() ? "" : base::Sha256Hex(lines);
}

absl::Status Differs(const std::string& what) {
  return absl::FailedPreconditionError("the replay differs from the recording at " + what);
}

RunRequest RecordedRequest(const schedule::Schedule& schedule, const PlannerOptions& options) {
  const schedule::Run& run = schedule.run();
  const schedule::Recording& recording = schedule.recording();
  return {.faults = WithStepLabels({run.faults().begin(), run.faults().end()}, options.workload),
          .seed = recording.seed(),
          .repetition = kExactRepetition,
          .shortcuts = recording.avoids_long_jumps() ? Shortcuts::kLearned : Shortcuts::kLongJumps,
          .old_version = run.old_version(),
          .walk = run.walk()};
}

}  // namespace

schedule::Schedule RecordedScheduleOf(const RunRecord& run, const RunRecord& reference,
                                      const WorkerPool& pool, SnapshotStore& snapshots) {
  schedule::Schedule schedule;
  *schedule.mutable_run() = ScheduleOf(run, snapshots);
  schedule::Recording& recording = *schedule.mutable_recording();
  recording.set_avoids_long_jumps(run.request.shortcuts == Shortcuts::kLearned);
  recording.set_seed(run.request.seed);
  recording.set_trace(DigestsOf(snapshots.TraceOf(run)));
  schedule.mutable_longest_wait_ms()->Assign(pool.longest_wait_ms().begin(),
                                             pool.longest_wait_ms().end());
  schedule.mutable_locks()->Assign(pool.locks().begin(), pool.locks().end());
  schedule.set_predicts_commits(!pool.known_commits().empty());
  schedule.set_stacks(DigestOfStacks(run, reference));
  if (&run != &reference) schedule.set_reference_trace(DigestsOf(snapshots.TraceOf(reference)));
  return schedule;
}

absl::StatusOr<Repetition> Repeat(const schedule::Schedule& schedule, const PlannerOptions& options,
                                  WorkerPool& pool, SnapshotStore& snapshots) {
  pool.set_longest_wait_ms({schedule.longest_wait_ms().begin(), schedule.longest_wait_ms().end()});
  pool.set_locks({schedule.locks().begin(), schedule.locks().end()});
  if (schedule.predicts_commits()) LearnCommits(pool);
  ASSIGN_OR_RETURN(const RunRecord* run, Execute(RecordedRequest(schedule, options), pool));
  if (const auto difference =
          FirstDifferenceFrom(schedule.recording().trace(), snapshots.TraceOf(*run)))
    return Differs(*difference);
  const RunRecord* reference = run;
  if (schedule.has_reference_trace()) {  // The finding is a difference from it.
    ASSIGN_OR_RETURN(reference, Execute({.repetition = kExactRepetition}, pool));
    if (const auto difference =
            FirstDifferenceFrom(schedule.reference_trace(), snapshots.TraceOf(*reference))) {
      return Differs(*difference + ", in the run without faults");
    }
  }
  if (DigestOfStacks(*run, *reference) != schedule.stacks())
    return Differs("the source lines of its writes");
  return Repetition{run, reference};
}

std::optional<std::string> FirstDifference(const RunRecord& a, const RunRecord& b,
                                           const SnapshotStore& snapshots) {
  return FirstDifferenceFrom(DigestsOf(snapshots.TraceOf(a)), snapshots.TraceOf(b));
}

}  // namespace try_
