#include "try/search/replayer.h"

#include <functional>
#include <utility>

#include "absl/algorithm/container.h"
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

bool IsDown(const History& history) {
  return history.empty() || history.back().crashed ||
         history.back().record->end == RunRecord::End::kTerminated;
}

// Returns the items whose label is `wanted`, and then those that differ only in the occurrence.
template <typename T>
std::vector<T> Matching(std::vector<T> items, const auto& label_of, const std::string& wanted,
                        bool any_occurrence) {
  const auto is_exact = [&](const T& item) { return label_of(item) == wanted; };
  std::erase_if(items, [&](const T& item) {
    return !is_exact(item) &&
           !(any_occurrence && WithoutOccurrences(label_of(item)) == WithoutOccurrences(wanted));
  });
  absl::c_stable_partition(items, is_exact);
  return items;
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

absl::StatusOr<std::vector<History>> Replayer::Follow(const engine::Path& path, uint32_t seed,
                                                      bool any_occurrence) {
  const auto label_of = [](const RunRequest& request) { return LabelOf(request); };
  std::vector<History> histories = {{}};
  for (const engine::PathEntry& entry : path.entries) {
    std::string missing = entry.step;
    for (const History& history : std::exchange(histories, {})) {
      if (!IsDown(history)) continue;
      ASSIGN_OR_RETURN(const std::vector<RunRequest> runs, RunsAfter(history, seed));
      for (RunRequest request : Matching(runs, label_of, entry.step, any_occurrence)) {
        request.seed += seed;
        ASSIGN_OR_RETURN(const Segment whole, Execute(request, runner_));
        if (request.fault.kind != Fault::Kind::kNone && !whole.record->fault_fired) continue;
        std::vector<Segment> ends = {whole};
        if (entry.crash_point.ordinal != 0) {
          missing = entry.crash_point.label;
          ends = Matching(CrashesOf(whole, snapshots_), std::mem_fn(&Segment::crash_text), missing,
                          any_occurrence);
        }
        for (const Segment& end : ends) histories.emplace_back(history).push_back(end);
      }
    }
    if (histories.empty()) return DidNotOccur(missing);
  }
  std::erase_if(histories, IsDown);
  if (histories.empty())
    return absl::FailedPreconditionError("the schedule ends without a restart");
  return histories;
}

absl::StatusOr<std::vector<RunRequest>> Replayer::RunsAfter(const History& history, uint32_t seed) {
  const std::string& start = planner_.options().start;
  // The writes to inject a fault into may depend on a random choice.
  ASSIGN_OR_RETURN(const Segment reference,
                   Execute({.snapshot = start, .seed = history.empty() ? seed : 0}, runner_));
  std::vector<RunRequest> runs = planner_.RunsAfter(history, *reference.record);
  if (!history.empty()) return runs;
  runs.push_back({.snapshot = start});
  if (planner_.options().upgrade) runs.push_back({.snapshot = start, .old_version = true});
  return runs;
}

absl::StatusOr<Segment> Execute(const RunRequest& request, Runner& runner) {
  const RunRecord* record = runner.Run(request);
  if (record == nullptr) return absl::CancelledError("interrupted");
  if (record->end == RunRecord::End::kError) {
    return absl::UnavailableError("a run could not be executed: " + record->detail);
  }
  return DescribedRun(request, *record);
}

}  // namespace try_
