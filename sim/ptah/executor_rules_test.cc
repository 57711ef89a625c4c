#include "sim/ptah/executor_rules.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

// Takes the first step that fits, and returns the rules followed in it, such as
// "configure-executor-limits name-the-opened-database".
std::string Followed(ActorWorld& at, const StepPattern& pattern) {
  const std::optional<WorldStep> step = at.Find(pattern);
  EXPECT_TRUE(step.has_value());
  const World before = at.world;
  at.actors.Take(at.world, *step);
  std::string names;
  for (const ExecutorRule& followed : ExecutorRulesOf(before, at.world, *step)) {
    names += (names.empty() ? "" : " ") + std::string(followed.rule);
  }
  return names;
}

TEST(ExecutorRulesTest, NormalRunIsConfiguredAndReports) {
  ActorWorld at;
  at.AddJob();
  EXPECT_EQ(Followed(at, StepKind::kStartPod), "");
  EXPECT_EQ(Followed(at, RunStep::kFinish), "configure-executor-limits name-the-opened-database");
}

TEST(ExecutorRulesTest, AChildThatWouldStartTooLateIsRefused) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.world.now_ms = kTestStartMs + TestJob{}.window_ms;
  EXPECT_EQ(Followed(at, RunStep{RunStep::kFinish, 0}),
            "configure-executor-limits start-nothing-late name-the-opened-database");
}

TEST(ExecutorRulesTest, AHistoryThatMovedIsRefused) {
  ActorWorld at;
  at.UseMigration({{}, {}});
  at.AddJob();
  at.world.truth.databases[0].Edit().files[0].recorded = true;
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(Followed(at, RunStep{RunStep::kFinish, 0}),
            "configure-executor-limits expect-the-approved-sequence name-the-opened-database");
}

TEST(ExecutorRulesTest, StalledChildEndsAtItsDeadline) {
  ActorWorld at;
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(Followed(at, RunStep{RunStep::kPause, 1}), "configure-executor-limits");
  EXPECT_EQ(Followed(at, StepKind::kAdvanceClock), "") << "it is asked to stop";
  EXPECT_EQ(Followed(at, StepKind::kAdvanceClock), "end-the-run-in-time name-the-opened-database");
}

TEST(ExecutorRulesTest, AStopSignalLeavesTimeForTheFrameAndAKillDoesNot) {
  for (const auto mode : {KillPodStep::kGraceful, KillPodStep::kHard}) {
    ActorWorld at;
    at.AddJob();
    at.Take(StepKind::kStartPod);
    at.Take(RunStep{RunStep::kPause, 1});
    EXPECT_EQ(Followed(at, mode), mode == KillPodStep::kGraceful
                                      ? "name-the-opened-database leave-time-for-the-frame"
                                      : "");
  }
}

TEST(ExecutorRulesTest, ARunOfASchemaRunsTheMountedPlan) {
  ActorWorld at;
  at.UseSchema(2);
  TestJob job;
  job.operation = "apply";

  at.AddJob(job);
  at.Take(StepKind::kStartPod);
  const std::optional<WorldStep> step = at.Find(RunStep::kFinish);
  const World before = at.world;
  at.actors.Take(at.world, *step);
  EXPECT_EQ(ExecutorRulesOf(before, at.world, *step),
            (std::vector<ExecutorRule>{{Family::kSchema, "configure-executor-limits"},
                                       {Family::kSchema, "expect-the-approved-sequence"},
                                       {Family::kSchema, "name-the-opened-database"}}));
}

}  // namespace
}  // namespace sim
