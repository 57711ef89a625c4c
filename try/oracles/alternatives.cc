#include "try/oracles/alternatives.h"

#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"

namespace try_ {
namespace {

using StepRanges = std::vector<std::pair<int64_t, int64_t>>;  // First and last step.

bool Extend(const RunRequest& request, Runner& runner, History& history) {
  const RunRecord* run = runner.Run(request);
  if (run == nullptr || run->end != RunRecord::End::kConverged) return false;
  history.push_back(WholeRun(request, *run));
  return true;
}

// Ends the last run at its convergence point after `step`, if it has one.
bool CutAfter(int64_t step, History& history) {
  Segment& last = history.back();
  for (size_t i = 0; i < last.converged; ++i) {
    const protocol::Converged& point = last.record->converged[i];
    if (point.step() != step) continue;
    last.writes = point.writes();
    last.converged = i + 1;
    last.snapshot = point.snapshot();
    last.crashed = true;
    return true;
  }
  return false;
}

// Returns a history in which the controller is stopped throughout each range.
std::optional<History> Coalesce(const StepRanges& ranges, const std::string& start,
                                Runner& runner) {
  History history;
  if (ranges[0].first > 0 && !Extend({.snapshot = start}, runner, history)) return std::nullopt;
  for (const auto& [first, last] : ranges) {
    if (first > 0 && !CutAfter(first - 1, history)) return std::nullopt;
    const auto steps = static_cast<uint32_t>(first == 0 ? last : last - first + 1);
    const RunRequest request = {.snapshot = first == 0 ? start : history.back().snapshot,
                                .fault = {.kind = Fault::Kind::kEarlyStep, .steps = steps}};
    if (!Extend(request, runner, history)) return std::nullopt;
  }
  return history;
}

// The controller may have skipped all the steps that were followed early, or any consecutive ones.
std::set<StepRanges> WaysToCoalesce(const Trace& trace) {
  std::set<StepRanges> ways;
  StepRanges all;
  for (const Stage& stage : trace) {
    if (!stage.is_coalesced() || (!all.empty() && all.back().first == stage.first)) continue;
    all.emplace_back(stage.first, stage.last);
    ways.insert(all);
    for (int64_t first = stage.first; first < stage.last; ++first) {
      for (int64_t last = first + 1; last <= stage.last; ++last)
        ways.insert(StepRanges{{first, last}});
    }
  }
  return ways;
}

// Returns the time from the start of the history to its last relevant change up to `step`.
int64_t LastChangeMs(const History& history, int64_t step) {
  int64_t began_ms = 0, last_ms = 0;
  for (const Segment& segment : history) {
    int64_t stored_ms = 0;
    for (size_t i = 0; i < segment.writes; ++i) {
      const WriteRecord& write = segment.record->writes[i];
      if (!write.changed()) continue;
      stored_ms = write.ms();
      if (write.step() <= step && write.by() != WriteRecord::USER && !write.periodic())
        last_ms = began_ms + write.ms();
    }
    began_ms += stored_ms;
  }
  return last_ms;
}

int64_t EndOfStepMs(const RunRecord& run, int64_t step) {
  for (const WriteRecord& write : run.writes) {
    if (write.by() == WriteRecord::USER && write.step() == step) return write.ms();
  }
  return run.ms;
}

}  // namespace

std::vector<Alternative> AlternativesTo(const History& history, const Trace& trace,
                                        const std::string& start, Runner& runner) {
  std::vector<Alternative> alternatives;
  for (const StepRanges& ranges : WaysToCoalesce(trace)) {
    if (auto coalesced = Coalesce(ranges, start, runner))
      alternatives.push_back({Origin::kCoalesced, *coalesced});
  }
  History old;
  if (history.empty() || !history[0].request.old_version ||
      !Extend({.snapshot = start, .old_version = true}, runner, old)) {
    return alternatives;
  }
  alternatives.push_back({Origin::kOldVersion, old});
  // Clean upgrades just before and just after the history's own.
  const auto next = static_cast<int64_t>(history[0].converged);
  for (const int64_t step : {next - 1, next}) {
    History clean = old;
    if (CutAfter(step, clean) && Extend({.snapshot = clean.back().snapshot}, runner, clean)) {
      alternatives.push_back({Origin::kUpgrade, clean});
    }
  }
  return alternatives;
}

std::optional<History> FreshInstall(int64_t step, const std::string& start, Runner& runner) {
  return Coalesce(StepRanges{{0, step}}, start, runner);
}

std::optional<History> LongerReference(const History& history, int64_t step,
                                       const RunRecord& reference, const std::string& start,
                                       Runner& runner) {
  const int64_t ms = LastChangeMs(history, step);
  if (ms <= EndOfStepMs(reference, step)) return std::nullopt;
  constexpr int64_t kGridSeconds = 300;  // Lets similar histories share a run.
  const Fault wait = {
      .write = {.step = static_cast<int32_t>(step)},
      .seconds = static_cast<uint32_t>((ms / 1000 / kGridSeconds + 1) * kGridSeconds)};
  History longer;
  if (!Extend({.snapshot = start, .fault = wait}, runner, longer)) return std::nullopt;
  return longer;
}

}  // namespace try_
