#include "try/search/replayer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "try/search/targets.h"

namespace try_ {
namespace {

// A sample taken from another execution might omit the recorded fault.
PlannerOptions WithoutSampling(PlannerOptions options) {
  options.thorough = true;
  options.faults.clear();
  return options;
}

absl::Status DidNotOccur(const std::string& label) {
  return absl::FailedPreconditionError(
      absl::StrCat("the controller diverges from the schedule; this did not occur: ", label));
}

absl::StatusOr<Segment> FindCrash(const Segment& run, const std::string& label,
                                  SnapshotStore& snapshots) {
  for (const Segment& crash : CrashesOf(run, snapshots)) {
    if (crash.crash_text == label) return crash;
  }
  return DidNotOccur(label);
}

}  // namespace

engine::Path PathOf(const History& history) {
  engine::Path path;
  for (const Segment& segment : history) {
    engine::PathEntry& entry = path.entries.emplace_back();
    entry.step = LabelOf(segment.request);
    if (!segment.crashed) continue;
    entry.crash_point = {static_cast<uint32_t>(segment.writes + segment.converged),
                         segment.crash_text};
  }
  return path;
}

Replayer::Replayer(Runner& runner, SnapshotStore& snapshots, PlannerOptions options)
    : runner_(runner),
      snapshots_(snapshots),
      planner_(snapshots, WithoutSampling(std::move(options))) {}

absl::StatusOr<History> Replayer::Follow(const engine::Path& path, uint32_t seed) {
  History history;
  bool is_down = true;
  for (const engine::PathEntry& entry : path.entries) {
    if (!is_down) return DidNotOccur(entry.step);
    ASSIGN_OR_RETURN(RunRequest request, FindRun(history, entry.step, seed));
    request.seed += seed;
    ASSIGN_OR_RETURN(Segment segment, Execute(request, runner_));
    if (request.fault.kind != Fault::Kind::kNone && !segment.record->fault_fired) {
      return DidNotOccur(segment.fault_text);
    }
    if (entry.crash_point.ordinal != 0) {
      ASSIGN_OR_RETURN(segment, FindCrash(segment, entry.crash_point.label, snapshots_));
    }
    is_down = segment.crashed || segment.record->end == RunRecord::End::kTerminated;
    history.push_back(std::move(segment));
  }
  if (is_down) return absl::FailedPreconditionError("the schedule ends without a restart");
  return history;
}

// A write that depends on a random choice may be missing from the first reference run.
absl::StatusOr<RunRequest> Replayer::FindRun(const History& history, const std::string& label,
                                             uint32_t seed) {
  const std::string& start = planner_.options().start;
  for (const bool old_version : {false, planner_.options().upgrade}) {
    const RunRequest plain = {.snapshot = start, .old_version = old_version};
    if (history.empty() && LabelOf(plain) == label) return plain;
  }
  for (const uint32_t one : {0u, history.empty() ? seed : 0u}) {
    ASSIGN_OR_RETURN(const Segment reference, Execute({.snapshot = start, .seed = one}, runner_));
    for (const RunRequest& request : planner_.RunsAfter(history, *reference.record)) {
      if (LabelOf(request) == label) return request;
    }
  }
  return DidNotOccur(label);
}

absl::StatusOr<Segment> Execute(const RunRequest& request, Runner& runner) {
  const RunRecord* record = runner.Run(request);
  if (record == nullptr) return absl::CancelledError("interrupted");
  if (record->end == RunRecord::End::kError) {
    return absl::UnavailableError("a run could not be executed: " + record->hint);
  }
  return DescribedRun(request, *record);
}

}  // namespace try_
