#include "model/search/witness.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "engine/explorer.h"
#include "model/scenarios/goals.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/explore.h"
#include "model/search/goal_sequence.h"

namespace model {
namespace {

// Returns a copy of the scenario with `goals` added.
LoadedScenario WithGoals(const LoadedScenario& scenario, const std::vector<std::string>& goals) {
  LoadedScenario with_goals = scenario;
  auto text = std::make_shared<Scenario>(*scenario.scenario);
  for (const std::string& goal : goals) text->add_reaches(goal);
  with_goals.scenario = std::move(text);
  return with_goals;
}

}  // namespace

absl::StatusOr<Witness> FindWitness(const LoadedScenario& scenario, const CheckOptions& options,
                                    const std::vector<std::string>& goals) {
  for (const std::string& goal : goals) {
    if (goal == kCrashGoal) continue;
    const std::string expected = ExpectedGoal(goal, FamiliesOf(*scenario.scenario));
    if (!expected.empty()) return absl::InvalidArgumentError(absl::StrCat("expected ", expected));
  }
  const LoadedScenario with_goals = WithGoals(scenario, goals);
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(with_goals, options));
  OperatorSystem& system = bench->system();
  std::vector<uint32_t> numbers;
  for (const std::string& goal : goals) {
    const std::optional<uint32_t> number = bench->goals().OfName(goal);
    STOPGAP_CHECK(number.has_value(), "the search does not watch for a goal of the witness");
    numbers.push_back(*number);
  }
  engine::ExploreOptions bounds = BoundsOf(with_goals, options);
  if (!options.faults_max && bounds.faults_max != engine::kNoLimit) {
    // The goal search has a single budget, which must cover the gate's extra crash.
    bounds.faults_max = std::max(bounds.faults_max * static_cast<uint32_t>(goals.size()),
                                 bounds.faults_max + (bounds.extra_crash ? 1 : 0));
  }
  const GoalSequence found =
      FindGoalSequence(system, numbers, bounds, bench->goals().OfName(kCrashGoal));
  Witness witness{.reached = found.reached, .ended = found.ended, .faults_max = bounds.faults_max};
  if (!found.path) return witness;
  const engine::Path& path = *found.path;
  witness.schedule = Recorded(scenario, options, path, /*violates=*/"");
  return witness;
}

absl::StatusOr<AmbiguousHistories> FindAmbiguousHistories(const LoadedScenario& scenario,
                                                          const CheckOptions& options) {
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(scenario, options));
  OperatorSystem& system = bench->system();
  engine::Explorer<OperatorSystem> explorer(system, BoundsOf(scenario, options));
  AmbiguousHistories earned;
  earned.ended = explorer.Explore().ended;
  // The pair that was complete first; nodes are numbered in the order in which they were found.
  const std::vector<UnknownOutcome>* pair = nullptr;
  for (const auto& [view, ends] : system.observations().doubts) {
    if (ends.size() > 1 && (pair == nullptr || ends[1].node < (*pair)[1].node)) pair = &ends;
  }
  if (pair == nullptr) return earned;
  for (const UnknownOutcome& one : {(*pair)[0], (*pair)[1]}) {
    const engine::Path path = explorer.PathTo(one.node);
    earned.histories.push_back({one.end, Recorded(scenario, options, path, /*violates=*/"")});
  }
  return earned;
}

}  // namespace model
