#include "sim/state/step.h"

#include <gtest/gtest.h>

#include "sim/state/act.h"

namespace sim {
namespace {

using lifecycle::api::Kind;

TEST(StepTest, ModesOfDifferentActionsAreDistinct) {
  const WorldStep step{.action = RunStep{RunStep::kFinish}};
  EXPECT_EQ(step.kind(), StepKind::kRun);
  EXPECT_TRUE(step.Is(RunStep::kFinish));
  EXPECT_FALSE(step.Is(RunStep::kPause));
  EXPECT_FALSE(step.Is(KillPodStep::kHard));
  EXPECT_FALSE(step.Is(Act::kApprove));
}

TEST(StepTest, EveryUserActionCanBeAGoal) {
  for (int i = 0; i < static_cast<int>(Act::kPreempt); ++i) {
    const Act act = static_cast<Act>(i);
    const std::string name = StepName({.action = UserStep{act}, .target = {Kind::kJob, "ns", "a"}});
    EXPECT_TRUE(IsStepName(name)) << name;
    EXPECT_EQ(ParseAct(name).value_or(ActKey{act}).act, act) << name;
  }
}

TEST(StepTest, ScenariosCannotListInternalActions) {
  for (const char* name : {"retire", "lift", "preempt", "put-back", "alter", "alter-x", ""}) {
    EXPECT_FALSE(ParseAct(name).has_value()) << name;
  }
}

TEST(StepTest, BudgetEntriesApplyOnlyWithinTheirScope) {
  ActBudget budget;
  budget.Edit(*ParseAct("alter-job")) = 1;
  budget.Edit({.act = Act::kAlter, .target = "a", .kind = Kind::kJob}) = 2;
  budget.Edit({.act = Act::kAlter, .user = "bob", .kind = Kind::kJob}) = 4;
  EXPECT_EQ(budget.Left(Act::kAlter, {Kind::kJob, "ns", "a"}), 3);
  EXPECT_EQ(budget.Left(Act::kAlter, {Kind::kJob, "ns", "b"}), 1);
  EXPECT_EQ(budget.Left(Act::kAlter, {Kind::kPod, "ns", "a"}), 0);
}

}  // namespace
}  // namespace sim
