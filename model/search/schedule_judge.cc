#include "model/search/schedule_judge.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "model/judge/excuses.h"
#include "model/search/designs.h"
#include "model/search/timeline.h"

namespace model {
namespace {

using Outcome = ReplayResult::Outcome;

// Adds a violation to the step that opens each hole among `opened`. Returns whether there is one.
bool AddHoles(const engine::Replayed<sim::World>& replayed, const std::vector<KnownWindow>& opened,
              engine::Timeline& timeline) {
  bool has_hole = false;
  for (const KnownWindow window : opened) {
    if (!InfoOf(window).is_hole) continue;
    has_hole = true;
    const auto step = absl::c_find_if(replayed.steps, [&](const auto& one) {
      return absl::c_linear_search(one.goals, GoalOf(window));
    });
    engine::PropertyViolation& violation =
        *timeline.mutable_steps(static_cast<int>(step - replayed.steps.begin()))->add_violations();
    violation.set_property(std::string(guarantees::GuaranteeBrokenBy(window)));
    violation.set_text("this opens a known hole");
    violation.set_event(-1);
  }
  return has_hole;
}

// Returns the step with the index `at` as a run of its own.
engine::Replayed<sim::World> OneStepOf(const engine::Replayed<sim::World>& replayed, size_t at) {
  engine::Replayed<sim::World> one;
  one.start = at == 0 ? replayed.start : replayed.steps[at - 1].state;
  one.steps = {replayed.steps[at]};
  return one;
}

// Returns the number of substitutes among `nearby` for the faults of `step`.
size_t SubstitutesFor(size_t step, const std::vector<NearbySchedule>& nearby) {
  return absl::c_count_if(nearby, [&](const NearbySchedule& one) {
    return one.step == step && one.shift == 0 && !one.is_without_faults;
  });
}

}  // namespace

bool JudgedRun::ShowsTheClaim() const {
  return result.claimed && absl::c_linear_search(result.violated, *result.claimed);
}

bool JudgedRun::ContinuesWith(int step) const {
  return step >= continuation_from && step - continuation_from < std::ssize(continuation.steps);
}

std::optional<engine::Replayed<sim::World>> JudgedRun::Step(int step) const {
  if (ContinuesWith(step)) return OneStepOf(continuation, step - continuation_from);
  if (step >= 0 && step < std::ssize(replayed.steps)) return OneStepOf(replayed, step);
  return std::nullopt;
}

JudgedRun ScheduleJudge::BestFit(int shift_max) {
  JudgedRun best = Run(schedule_.path);
  if (best.result.outcome == Outcome::kDiverged) {
    if (std::optional<JudgedRun> other = ReplaceMisfit(best)) best = *std::move(other);
  }
  if (best.result.outcome == Outcome::kHolds && best.result.claimed) {
    if (auto other = FindTheClaimNearby(best, shift_max)) best = *std::move(other);
  }
  return best;
}

// A fix may change the step that has the fault, but so may a change that leaves the bug in place.
// Returns a variant that violates a property, or the first substitute if all of them hold.
std::optional<JudgedRun> ScheduleJudge::ReplaceMisfit(const JudgedRun& diverged) {
  const size_t step = diverged.result.divergence.value().entry;
  const std::vector<NearbySchedule> nearby =
      NearbySchedules(system_, {schedule_.path, diverged.path, diverged.replayed, step});
  std::optional<JudgedRun> first;
  bool all_hold = true;
  for (const NearbySchedule& variant : nearby) {
    JudgedRun run = Run(variant.path);
    run.result.substitution = {step, SubstitutesFor(step, nearby), /*was_gone=*/true};
    if (run.result.outcome == Outcome::kViolated) return run;
    if (variant.shift != 0 || variant.is_without_faults) continue;
    all_hold &= run.result.outcome == Outcome::kHolds;
    if (first) {
      first->result.deviations.merge(run.result.deviations);
    } else {
      first = std::move(run);
    }
  }
  return all_hold ? std::move(first) : std::nullopt;
}

std::optional<JudgedRun> ScheduleJudge::FindTheClaimNearby(const JudgedRun& harmless,
                                                           int shift_max) {
  const std::vector<NearbySchedule> nearby = NearbySchedules(
      system_, {schedule_.path, harmless.path, harmless.replayed, std::nullopt, shift_max});
  size_t steps_left = harmless.replayed.steps.size();
  for (const auto& step : harmless.replayed.steps) {
    checked_.insert(step.entry.key);
    followed_.emplace(step.entry.key, --steps_left);
  }
  for (const NearbySchedule& variant : nearby) {
    if (!MayShowTheClaim(harmless, variant)) continue;
    JudgedRun run = Run(variant.path);
    if (!run.ShowsTheClaim()) continue;
    if (variant.shift == 0) {
      run.result.substitution = {variant.step, SubstitutesFor(variant.step, nearby)};
      return run;
    }
    if (run.result.divergence) run = Run(run.replayed.path());
    run.result.shift = {variant.step, variant.shift};
    return run;
  }
  return std::nullopt;
}

// A long schedule has hundreds of variants, which differ in few steps. Like the search, this checks
// each state once, and leaves a run where it joins an earlier one.
bool ScheduleJudge::MayShowTheClaim(const JudgedRun& harmless, const NearbySchedule& variant) {
  const Property claimed = harmless.result.claimed.value();
  const size_t varied = variant.step + variant.shift, size = variant.path.entries.size();
  engine::Replayed<sim::World> replayed = harmless.replayed;
  replayed.steps.resize(std::min(variant.step, varied));
  const auto is_new = [&](engine::Key128 key) { return checked_.insert(key).second; };
  for (size_t count = varied + 1; count <= size; ++count) {
    replayed = engine::Resume(system_, std::move(replayed), variant.path,
                              {.entries_max = count, .skip_misfits = true, .checks_state = is_new});
    if (replayed.steps.empty()) continue;
    if (followed_.emplace(replayed.steps.back().entry.key, size - count).second) continue;
    // A lost write shows only in a comparison with the run without its fault.
    if (claimed == PropertyNamed(kStopLosesNoWrite)) break;
    return replayed.Breaks(static_cast<uint32_t>(claimed));
  }
  return absl::c_linear_search(DescribeReplay(system_, replayed, claimed, futures_).violated,
                               claimed);
}

JudgedRun ScheduleJudge::Run(const engine::Path& path, size_t entries_max) {
  engine::Replayed<sim::World> replayed =
      engine::Replay(system_, path, {.entries_max = entries_max});
  const std::optional<engine::Divergence> divergence = replayed.divergence;
  if (divergence) {
    replayed = engine::Resume(system_, std::move(replayed), path,
                              {.entries_max = entries_max, .skip_misfits = true});
  }
  const std::optional<Property> claimed = ViolatedBy(schedule_.violates);
  const bool is_whole = entries_max >= path.entries.size();
  ReplayDescription description =
      DescribeReplay(system_, replayed, is_whole ? claimed : std::nullopt, futures_);
  ReplayResult result;
  result.timeline = std::move(description.timeline);
  result.violated = std::move(description.violated);
  result.deviations = std::move(description.deviations);
  result.known_windows = WindowsOpenedBy(replayed);
  const bool has_hole = AddHoles(replayed, result.known_windows, result.timeline);
  for (const Excuse& excuse : Excuses()) {
    const auto has_it = [&](const auto& step) {
      return absl::c_linear_search(step.goals, GoalOf(excuse));
    };
    const auto first = absl::c_find_if(replayed.steps, has_it);
    if (first != replayed.steps.end())
      result.excused.emplace_back(excuse, first - replayed.steps.begin());
  }
  result.claimed = claimed;
  result.divergence = divergence;
  result.skipped = replayed.skipped;
  if (replayed.last() != nullptr) result.end_state = EndFacts(*replayed.start, *replayed.last());
  result.recorded = Recorded(scenario_, options_, replayed.path(), schedule_.violates);
  const bool shows = result.claimed ? absl::c_linear_search(result.violated, *result.claimed)
                                    : !result.violated.empty();
  if (shows || ((has_hole || !result.violated.empty()) && !result.divergence)) {
    result.outcome = Outcome::kViolated;
  } else if (result.divergence) {
    result.outcome = Outcome::kDiverged;
  }
  return {path,
          std::move(replayed),
          std::move(result),
          std::move(description.continuation),
          description.continuation_from,
          std::move(description.names)};
}

}  // namespace model
