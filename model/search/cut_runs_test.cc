#include "model/search/cut_runs.h"

#include <gtest/gtest.h>

#include "model/search/explore.h"

namespace model {
namespace {

CheckResult CheckToTheEnd(const std::string& scenario, std::optional<uint64_t> state_budget = {}) {
  CheckOptions options;
  options.follow_replanning = options.search_only = true;
  options.state_budget = state_budget;
  return Check(LoadNamedScenario("scenarios", scenario).value(), options).value();
}

TEST(CutRunsTest, OnlyASearchWithABudgetLeavesRunsUnfinished) {
  EXPECT_EQ(CheckToTheEnd("schema-edited").statistics.cut_states, 0u);
  EXPECT_GT(CheckToTheEnd("schema-edited", /*state_budget=*/500).statistics.cut_states, 0u);
}

// A user could point the Secret back, but the schema must first notice at its next refresh.
TEST(CutRunsTest, TimePassesWhileHelpIsWithheld) {
  const CheckResult result = CheckToTheEnd("schema-repointed");
  for (const Violation& violation : result.violations) ADD_FAILURE() << violation.text;
}

TEST(CutRunsTest, EqualStatesShareTheirResult) {
  const auto bench =
      Workbench::Make(LoadNamedScenario("scenarios", "schema-always").value(), {}).value();
  engine::FindingList findings;
  engine::Visit visit(findings, engine::kNoNode, /*faults=*/0);
  CutRuns runs(bench->system(), /*runs_max=*/2);

  EXPECT_TRUE(runs.Finish(bench->initial(), visit));
  const uint64_t steps = runs.counts().steps;
  EXPECT_GT(steps, 10u);
  EXPECT_TRUE(runs.Finish(bench->initial(), visit));
  EXPECT_EQ(runs.counts().steps, steps);
  EXPECT_FALSE(runs.Finish(bench->initial(), visit));
}

}  // namespace
}  // namespace model
