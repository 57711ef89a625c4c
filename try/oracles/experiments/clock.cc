#include "try/oracles/experiments/clock.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "try/faults/lists.h"
#include "try/oracles/checks/effects.h"
#include "try/oracles/checks/future_times.h"
#include "try/oracles/checks/state.h"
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

// Returns what the controller has done in `later`, beyond `usual` and apart from its reports.
Differences WorkBetween(const Stage& usual, const Stage& later) {
  Differences work = CompareStates(*usual.state, *later.state);
  Append(CompareEffects(usual, later, {later}, /*is_upgrade=*/false), work);
  std::erase_if(work, IsInStatus);
  return work;
}

// Returns the places that had only past times in `before`, and have a later one in `after`.
std::vector<Place> RenewedPastTimes(const Stage& before, const Stage& after) {
  auto later = TimesIn(*after.state);
  std::vector<Place> places;
  for (const auto& [place, times] : TimesIn(*before.state)) {
    const bool is_past = !times.empty() && !IsFutureTime(place, *times.rbegin(), before);
    if (is_past && !later[place].empty() && *later[place].rbegin() > *times.rbegin())
      places.push_back(place);
  }
  return places;
}

// Returns whether a write of the run replaces a time at `place` by another.
bool IsRenewedIn(const RunRecord& run, const Place& place, SnapshotStore& snapshots) {
  std::set<int64_t> times = TimesIn(snapshots.Get(run.initial_snapshot()))[place];
  for (const WriteRecord& write : run.writes) {
    if (write.snapshot().empty()) continue;
    std::set<int64_t> next = TimesIn(snapshots.Get(write.snapshot()))[place];
    if (!times.empty() && !next.empty() && next != times) return true;
    times = std::move(next);
  }
  return false;
}

}  // namespace

Differences ClockExperiments::WorkPostponedBy(const RunRecord& run) const {
  constexpr uint32_t kWaitSeconds = 400 * 24 * 3600;
  const Faults& faults = run.request.faults;
  if (faults.size() != 1 || !IsCrash(faults[0]) || faults[0].replaces_pod() ||
      faults[0].trigger().moment() != Trigger::WHILE_IDLE ||
      !reference.observations.real_images().empty())
    return {};
  const Stage step = {.first = StepOf(faults[0]), .last = StepOf(faults[0])};
  const auto stage_of = [&](const RunRecord* one) {
    return one == nullptr ? std::nullopt : PartOf(tracer.TraceOf(*one), step);
  };
  const std::optional<Stage> usual = stage_of(&reference), restarted = stage_of(&run);
  if (!usual || !restarted) return {};
  std::vector<Place> moved = RenewedPastTimes(*usual, *restarted);
  // This leaves out a time that each pass rewrites.
  std::erase_if(moved, [&](const Place& at) { return IsRenewedIn(reference, at, snapshots); });
  if (moved.empty() || !WorkBetween(*usual, *restarted).empty()) return {};
  const auto last_step = static_cast<int32_t>(step.last);
  const RunRecord* waiting =
      alternatives.Converging({.extended_step = static_cast<int32_t>(step.last),
                               .extended_seconds = kWaitSeconds,
                               .awaits_timed_work = true,
                               .last_step = last_step});
  const std::optional<Stage> waited = stage_of(waiting);
  const Differences work = waited ? WorkBetween(*usual, *waited) : Differences();
  if (work.empty()) return {};
  // The controller counts from the time that its work renews, if there is one.
  const auto stays = [&](const Place& at) { return !IsRenewedIn(*waiting, at, snapshots); };
  if (!std::ranges::all_of(moved, stays)) std::erase_if(moved, stays);
  RunRequest request = run.request;
  request.faults[0].set_seconds(
      static_cast<uint32_t>((waited->state->time_ms - usual->state->time_ms) / 1000));
  request.last_step = last_step;
  const std::optional<Stage> late = stage_of(alternatives.Converging(request));
  if (!late || !WorkBetween(*usual, *late).empty()) return {};
  Differences differences;
  for (const Place& place : moved) {
    differences.push_back({.kind = CheckKind::kMovedByRestart,
                           .object = place.subject,
                           .field = place.path,
                           .found = "that postpones the timed work on " + TitleOf(work[0].object),
                           .step = step.last,
                           .requirement = "A restart postpones no timed work."});
  }
  return differences;
}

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
