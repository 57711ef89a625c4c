#include "model/witness.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "model/engine/explorer.h"
#include "model/engine/replay.h"
#include "model/engine/starting_at.h"
#include "model/scenarios/goals.h"
#include "model/scenarios/scenario.pb.h"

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

struct Leg {
  std::optional<Path> path;
  Ended ended = Ended::kExhaustive;
};

// Finds the shortest path from a state to a goal. Most goals need few faults, so the fault bound
// starts at 0 and doubles; the total cost is close to that of the last search.
Leg ShortestPath(OperatorSystem& system, const sim::World& from, uint32_t goal,
                 ExploreOptions bounds) {
  const uint32_t last = bounds.faults_max;
  for (uint32_t faults = 0;; faults = std::min(std::max(1u, 2 * faults), last)) {
    bounds.faults_max = faults;
    StartingAt<OperatorSystem> onward(system, from);
    Explorer<StartingAt<OperatorSystem>> explorer(onward, bounds);
    const Exploration exploration = explorer.Explore();
    const GoalRecord& record = exploration.goals[goal];
    if (record.first) return {explorer.PathTo(*record.first), exploration.ended};
    if (faults == last || exploration.ended != Ended::kFaultBound) return {{}, exploration.ended};
  }
}

}  // namespace

absl::StatusOr<Witness> FindWitness(const LoadedScenario& scenario, const CheckOptions& options,
                                    const std::vector<std::string>& goals) {
  for (const std::string& goal : goals) {
    const std::string expected = ExpectedGoal(goal, FamiliesOf(*scenario.scenario));
    if (!expected.empty()) return absl::InvalidArgumentError(absl::StrCat("expected ", expected));
  }
  const LoadedScenario with_goals = WithGoals(scenario, goals);
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(with_goals, options));
  OperatorSystem& system = bench->system();
  Witness witness;
  Path path;
  for (const std::string& goal : goals) {
    const Replayed<sim::World> so_far = Replay(system, path);
    const Leg leg = ShortestPath(system, *so_far.last(), *bench->goals().OfName(goal),
                                 BoundsOf(with_goals, options));
    witness.ended = leg.ended;
    if (!leg.path) return witness;
    ++witness.reached;
    path.entries.insert(path.entries.end(), leg.path->entries.begin(), leg.path->entries.end());
  }
  witness.schedule = Recorded(scenario, options, path, Replay(system, path), /*violates=*/"");
  return witness;
}

absl::StatusOr<AmbiguousHistories> FindAmbiguousHistories(const LoadedScenario& scenario,
                                                          const CheckOptions& options) {
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(scenario, options));
  OperatorSystem& system = bench->system();
  Explorer<OperatorSystem> explorer(system, BoundsOf(scenario, options));
  AmbiguousHistories earned;
  earned.ended = explorer.Explore().ended;
  // The pair that was complete first; nodes are numbered in the order in which they were found.
  const std::vector<UnknownOutcome>* pair = nullptr;
  for (const auto& [view, ends] : system.observations().doubts) {
    if (ends.size() > 1 && (pair == nullptr || ends[1].node < (*pair)[1].node)) pair = &ends;
  }
  if (pair == nullptr) return earned;
  for (const UnknownOutcome& one : {(*pair)[0], (*pair)[1]}) {
    const Path path = explorer.PathTo(one.node);
    earned.histories.push_back(
        {one.end, Recorded(scenario, options, path, Replay(system, path), /*violates=*/"")});
  }
  return earned;
}

}  // namespace model
