#include "model/scenarios/step_budget.h"

#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "model/scenarios/scenario.h"
#include "model/search/workbench.h"

namespace model {
namespace {

constexpr int64_t kSteps = 100;

// Returns the second in which a run of the scenario exceeds its budget, at this rate of steps.
int64_t SecondsUntilSpent(const std::string& scenario, int64_t steps_per_second) {
  const LoadedScenario loaded = ScenarioFromLines("budget", {scenario}).value();
  const auto bench = Workbench::Make(loaded, {}).value();
  StepBudget budget(bench->initial(), kSteps);
  int64_t steps = 0;
  while (budget.Spend(bench->initial().now_ms + 1000 * (steps / steps_per_second))) ++steps;
  return steps / steps_per_second;
}

TEST(StepBudgetTest, ABusyLoopEndsSoon) {
  EXPECT_EQ(SecondsUntilSpent("family: SCHEMA", kSteps + 1), 0);
  EXPECT_LT(SecondsUntilSpent("family: SCHEMA", 30), 15);
}

TEST(StepBudgetTest, RetriesMayGoOnUntilEveryWaitIsOverAndNoLonger) {
  EXPECT_EQ(SecondsUntilSpent("family: SCHEMA", 10), 3 * (900 + 300));
  EXPECT_EQ(SecondsUntilSpent("family: SCHEMA window_seconds: 7200", 10), 3 * (7200 + 300));
  EXPECT_EQ(SecondsUntilSpent("family: SCHEMA others { family: SCHEMA namespace: 'other' }", 10),
            5 * (900 + 300));
}

}  // namespace
}  // namespace model
