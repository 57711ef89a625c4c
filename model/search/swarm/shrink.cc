// Shrinks a failed walk by delta debugging.
//
// See: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/swarm/swarm.h"

namespace model {
namespace {

// The effort for one failure: a few seconds.
constexpr uint64_t kShrinkStepsMax = 25'000;

// A move in a form that survives the removal of earlier ones, which changes generated names.
struct NamedMove {
  std::string name;
  engine::Picks picks = {};
  uint32_t crash_point = 0;
};

std::string StableName(OperatorSystem& system, const sim::World& state,
                       const OperatorSystem::Step& step) {
  if (step.pass) return absl::StrCat(system.Who(state, step), " ", system.About(state, step));
  const bool is_clock = step.world->kind() == sim::StepKind::kAdvanceClock;
  return is_clock ? system.Who(state, step) : system.CanonicalLabel(state, step);
}

class Shrinker {
 public:
  Shrinker(Walked failed, const CheckOptions& options)
      : best_(std::move(failed)), options_(options) {
    Walk walk(best_.bench->system(), best_.bench->initial(), effort_);
    for (const Move& move : best_.moves) {
      named_.push_back({StableName(best_.bench->system(), walk.state(), move.step), move.picks,
                        move.crash_point});
      walk.Take(move);
    }
  }

  Violation Run() {
    for (bool shrank = true; shrank;) {
      shrank = RemoveSettings();
      shrank |= RemoveMoves();
      shrank |= RemoveFaults();
    }
    OperatorSystem& system = best_.bench->system();
    Violation violation;
    violation.property = best_.failure->property;
    violation.text = lifecycle::api::WithShortDigests(best_.failure->text);
    WalkCounts counts;
    Walk walk(system, best_.bench->initial(), counts);
    for (const Move& move : best_.moves) walk.Take(move);
    violation.faults = static_cast<uint32_t>(counts.faults);
    AddSchedule(best_.scenario, options_, system,
                PathOf(system, best_.bench->initial(), best_.moves), violation);
    return violation;
  }

 private:
  bool RemoveMoves() {
    bool shrank = false;
    for (size_t size = (named_.size() + 1) / 2; size > 0; size /= 2) {
      for (size_t end = named_.size(); end >= size; end = std::min(end - size, named_.size())) {
        std::vector<NamedMove> fewer = named_;
        fewer.erase(fewer.begin() + (end - size), fewer.begin() + end);
        shrank |= KeepIfItFails(*best_.bench, fewer);
      }
    }
    return shrank;
  }

  bool RemoveFaults() {
    bool shrank = false;
    for (size_t at = 0; at < named_.size(); ++at) {
      if (named_[at].picks.empty() && named_[at].crash_point == 0) continue;
      std::vector<NamedMove> plainer = named_;
      plainer[at] = {named_[at].name};
      shrank |= KeepIfItFails(*best_.bench, plainer);
    }
    return shrank;
  }

  bool RemoveSettings() {
    bool shrank = false;
    for (size_t at = best_.scenario.lines.size(); at-- > 0 && HasEffortLeft();) {
      std::vector<std::string> fewer = best_.scenario.lines;
      fewer.erase(fewer.begin() + at);
      absl::StatusOr<LoadedScenario> scenario = ScenarioFromLines(best_.scenario.name, fewer);
      const bool is_walkable = scenario.ok() && scenario->scenario->endless();
      if (!is_walkable) continue;
      auto bench = Workbench::Make(*scenario, options_);
      if (!bench.ok() || !KeepIfItFails(**bench, named_)) continue;
      best_.scenario = *std::move(scenario);
      best_.bench = *std::move(bench);
      shrank = true;
    }
    return shrank;
  }

  bool HasEffortLeft() const { return effort_.steps < kShrinkStepsMax; }

  // Follows `wanted`, without the moves and faults that are not offered. If the same property is
  // violated, keeps the moves that were taken and returns true.
  bool KeepIfItFails(Workbench& bench, const std::vector<NamedMove>& wanted) {
    if (!HasEffortLeft()) return false;
    Walk walk(bench.system(), bench.initial(), effort_);
    std::vector<NamedMove> taken;
    for (const NamedMove& move : wanted) {
      if (walk.failure() && LevelOf(walk.failure()->property) <= LevelOf(best_.failure->property))
        break;
      for (const OperatorSystem::Step& step : walk.Steps()) {
        if (StableName(bench.system(), walk.state(), step) != move.name) continue;
        if (!walk.Take({step, move.picks, move.crash_point})) walk.Take({step});
        taken.push_back({move.name, walk.moves().back().picks, walk.moves().back().crash_point});
        break;
      }
    }
    if (best_.failure->is_hang) walk.RunQuietPhase();
    const std::optional<Walk::Failure>& failure = walk.failure();
    const bool is_same = failure && failure->property == best_.failure->property &&
                         failure->is_hang == best_.failure->is_hang &&
                         failure->moves == taken.size();
    if (!is_same) return false;
    best_.failure = failure;
    best_.moves.assign(walk.moves().begin(), walk.moves().begin() + taken.size());
    named_ = std::move(taken);
    return true;
  }

  Walked best_;
  std::vector<NamedMove> named_;  // The moves of `best_`.
  const CheckOptions& options_;
  WalkCounts effort_;
};

}  // namespace

Violation Shrink(Walked failed, const CheckOptions& options) {
  STOPGAP_CHECK(failed.failure.has_value(), "only a failed walk can be shrunk");
  return Shrinker(std::move(failed), options).Run();
}

}  // namespace model
