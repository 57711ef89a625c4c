#include "try/oracles/experiments/clock.h"

#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "try/oracles/checks/future_times.h"
#include "try/oracles/experiments/learn.h"

namespace try_ {
namespace {

// Returns the future times that the stage ends with, and that a restart would not outlast.
std::set<std::pair<Place, int64_t>> PendingTimesOf(const Stage& stage) {
  std::set<std::pair<Place, int64_t>> pending;
  if (stage.future_times.empty()) return pending;
  for (const auto& [place, times] : TimesIn(*stage.state)) {
    for (const int64_t time_ms : times) {
      const bool has_come = time_ms <= stage.state->time_ms + int64_t{kSkippedSeconds} * 1000;
      if (!has_come && IsFutureTime(place, time_ms, stage)) pending.emplace(place, time_ms);
    }
  }
  return pending;
}

}  // namespace

void ClockExperiments::Qualify(const Stage& expected, const Stage& found, Difference& one) const {
  const auto stage_of = [&](const RunRecord& run) { return PartOf(tracer.TraceOf(run), found); };
  const auto differ = [&](const Stage& usual, const Stage& other) {
    const int64_t horizon_ms = int64_t{horizon_seconds} * 1000;
    return FindAlike(CompareFutureTimes(usual, other, horizon_ms, snapshots), one) != nullptr;
  };
  const auto starting_after = [&](uint32_t seconds) -> std::optional<Stage> {
    const RunRecord* run = alternatives.Converging({.skipped_seconds = seconds});
    return run != nullptr ? stage_of(*run) : std::nullopt;
  };
  // A digest of the clock may look like a Unix time.
  std::vector<std::optional<Stage>> others = {starting_after(kSkippedSeconds)};
  for (const RunRecord* run : alternatives.Orders(reference).runs) others.push_back(stage_of(*run));
  if (absl::c_any_of(others,
                     [&](const auto& other) { return other && differ(expected, *other); })) {
    one.when.insert(Qualifier::kVaries);
    return;
  }
  // The delay may have crossed a boundary, such as a tick of a schedule.
  const int64_t delay_ms = DelayOfWriteMs({one.object, one.field}, expected, found);
  if (delay_ms == 0) return;
  const std::optional<Stage> late = starting_after(static_cast<uint32_t>((delay_ms + 999) / 1000));
  if (late && TimesIn(*late->state).contains({one.object, one.field}) && !differ(*late, found))
    one.when.insert(Qualifier::kLongerRun);
}

Differences ClockExperiments::TimesMovedByRestart(size_t steps_max) const {
  Differences all;
  size_t examined = 0;
  for (const Stage& stage : tracer.TraceOf(reference)) {
    const auto pending = PendingTimesOf(stage);
    if (stage.converged == nullptr || pending.empty()) continue;
    if (examined++ == steps_max) break;
    RunRequest request = CrashAfterStep(stage.last, reference).value();
    request.faults.back().set_seconds(kSkippedSeconds);
    request.last_step = EarlyEndFor(stage.last, reference.converged.back().step());
    const RunRecord* restarted = alternatives.Converging(request);
    if (restarted == nullptr) continue;
    const std::optional<Stage> after = PartOf(tracer.TraceOf(*restarted), stage);
    Differences moved = after ? MovedTimes(stage, *after) : Differences();
    std::erase_if(moved, [&](const Difference& one) { return FindAlike(all, one) != nullptr; });
    if (moved.empty()) continue;
    const auto longer =
        alternatives.StayingIn(stage.last, horizon_seconds + kSkippedSeconds, reference);
    const std::optional<Stage> waited =
        longer ? PartOf(tracer.TraceOf(*longer), stage) : std::nullopt;
    if (!waited) continue;
    auto later_times = TimesIn(*waited->state);
    for (const Difference& one : moved) {
      const Place place = {one.object, one.field};
      const auto stays = [&](const auto& time) {
        return time.first == place && later_times[place].contains(time.second);
      };
      if (absl::c_any_of(pending, stays)) all.push_back(one);
    }
  }
  return all;
}

}  // namespace try_
