#include "try/search/recording.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "try/search/planner.h"
#include "try/search/replayer.h"
#include "try/search/targets.h"

namespace try_ {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(WriteTarget, by, verb, group, kind, name_space, name,
                                   subresource, step, occurrence)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Fault, kind, write, target, code, seconds, steps, order,
                                   refuses_streaming)

namespace {

// A difference goes on to change later lines, so few digits are enough.
constexpr size_t kDigits = 4;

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

absl::Status Differs(const std::string& what) {
  return absl::FailedPreconditionError("the replay differs from the recording at " + what);
}

absl::StatusOr<Segment> RepeatRun(const Json& run, const History& before, RunRequest request,
                                  WorkerPool& pool, SnapshotStore& snapshots) {
  request.fault = run.at("fault").get<Fault>();
  request.seed = run.at("seed").get<uint32_t>();
  request.old_version = run.at("old_version").get<bool>();
  if (absl::c_none_of(FaultDefinitions(),
                      [&](const auto& one) { return one.kind == request.fault.kind; })) {
    return Differs("an unknown fault");
  }
  if (request.fault.kind == Fault::Kind::kStaleState)
    request.fault.snapshot = StatesOf(before.at(0)).at(run.at("stale").get<size_t>());
  ASSIGN_OR_RETURN(Segment segment, Execute(request, pool));
  if (const auto difference = FirstDifferenceFrom(run.at("trace").get<std::string>(),
                                                  snapshots.TraceOf(*segment.record))) {
    return Differs(absl::StrCat(*difference, ", in run ", before.size() + 1));
  }
  if (!run.contains("crash")) return segment;
  for (Segment& crash : CrashesOf(segment, snapshots)) {
    if (run["crash"] != Json::array({crash.writes, crash.converged})) continue;
    crash.crash_text = run.at("crash_text").get<std::string>();
    return crash;
  }
  return Differs("its crash point");
}

}  // namespace

Json RecordingOf(const History& history, const RunRecord& reference, const WorkerPool& pool,
                 const SnapshotStore& snapshots) {
  Json recording = {{"longest_wait_ms", pool.longest_wait_ms()}};
  if (history[0].record != &reference)
    recording["reference"] = DigestsOf(snapshots.TraceOf(reference));
  for (const Segment& segment : history) {
    const RunRequest& request = segment.request;
    Json run = {{"fault", request.fault},
                {"seed", request.seed},
                {"old_version", request.old_version},
                {"trace", DigestsOf(snapshots.TraceOf(*segment.record))}};
    if (request.fault.kind == Fault::Kind::kStaleState) {
      const std::vector<std::string> states = StatesOf(history[0]);
      run["stale"] = absl::c_find(states, request.fault.snapshot) - states.begin();
    }
    if (segment.crashed) {
      run["crash"] = Json::array({segment.writes, segment.converged});
      run["crash_text"] = segment.crash_text;
    }
    recording["runs"].push_back(std::move(run));
  }
  return recording;
}

absl::StatusOr<History> Repeat(const Json& recording, const std::string& start, WorkerPool& pool,
                               SnapshotStore& snapshots) {
  History history;
  try {  // NOLINT(exceptions): the JSON library's way to report a missing field.
    pool.set_longest_wait_ms(recording.at("longest_wait_ms").get<int64_t>());
    for (const Json& run : recording.at("runs")) {
      // Its own repetition keeps the run apart from those of a later search.
      const RunRequest request = {.snapshot = history.empty() ? start : history.back().snapshot,
                                  .repetition = UINT32_MAX};
      ASSIGN_OR_RETURN(Segment segment, RepeatRun(run, history, request, pool, snapshots));
      history.push_back(std::move(segment));
    }
    if (recording.contains("reference")) {  // The finding is a difference from it.
      ASSIGN_OR_RETURN(const Segment reference,
                       Execute({.snapshot = start, .repetition = UINT32_MAX}, pool));
      if (const auto difference = FirstDifferenceFrom(recording["reference"].get<std::string>(),
                                                      snapshots.TraceOf(*reference.record))) {
        return Differs(*difference + ", in the run without faults");
      }
    }
  } catch (const std::exception&) {  // NOLINT(exceptions)
    history.clear();
  }
  if (history.empty()) return absl::FailedPreconditionError("the schedule has no valid recording");
  return history;
}

std::optional<std::string> FirstDifference(const RunRecord& a, const RunRecord& b,
                                           const SnapshotStore& snapshots) {
  return FirstDifferenceFrom(DigestsOf(snapshots.TraceOf(a)), snapshots.TraceOf(b));
}

}  // namespace try_
