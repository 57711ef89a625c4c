#include "sim/kube/stall.h"

#include "gtest/gtest.h"
#include "sim/kube/job_controller.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

constexpr WorldRules kOnlyStalls{
    .kills = false, .lose_logs = false, .late_clock = false, .slow_runs = false, .stalls = true};

StallStep StallOf(Stallable actor) { return {.mode = StallStep::kBegin, .actor = actor}; }

TEST(StallTest, NoActorStallsByDefault) {
  ActorWorld at;
  at.AddJob();
  EXPECT_FALSE(at.Find(StepKind::kStall));
}

TEST(StallTest, OnlyAnActorWithWorkStalls) {
  ActorWorld at(kOnlyStalls);
  at.AddJob();
  EXPECT_FALSE(at.Find(StallOf(Stallable::kExecutor)));
  EXPECT_FALSE(at.Find(StallOf(Stallable::kGarbageCollector)));
  EXPECT_EQ(at.Find(StallOf(Stallable::kJobController)).value_or(WorldStep{}).cost, 1);
}

TEST(StallTest, AStalledJobControllerStartsNothingUntilItGoesOn) {
  ActorWorld at(kOnlyStalls);
  at.AddJob();
  at.Take(StallOf(Stallable::kJobController));
  EXPECT_FALSE(at.Find(StepKind::kStartPod));
  EXPECT_TRUE(HasLastingStall(at.world));
  at.Take(StallStep::kEnd);
  EXPECT_TRUE(at.Find(StepKind::kStartPod));
  EXPECT_FALSE(HasLastingStall(at.world));
}

TEST(StallTest, TimePassesDuringAStalledReading) {
  ActorWorld at(kOnlyStalls);
  at.UseMigration({{}});
  at.AddJob({.name = "read", .operation = "migration-history"});
  at.Take(StepKind::kStartPod);
  EXPECT_FALSE(at.Find(StepKind::kAdvanceClock));
  at.Take(StallOf(Stallable::kExecutor));
  EXPECT_FALSE(at.Find(StepKind::kRun));
  at.Take(StepKind::kAdvanceClock);
  EXPECT_TRUE(at.Find(FinishJobStep::kDeadline));
}

TEST(StallTest, AStalledKubeletKeepsAJobFromFinishing) {
  ActorWorld at(kOnlyStalls);
  at.UseMigration({{}});
  at.AddJob();
  at.Take(StallOf(Stallable::kKubelet));
  at.Take(StepKind::kStartPod);
  EXPECT_TRUE(at.world.runs.empty());
  at.Take(StepKind::kAdvanceClock);
  at.Take(FinishJobStep::kDeadline);
  EXPECT_TRUE(TerminatingSince(*at.TheJob()).has_value());
  ASSERT_NE(at.ThePod(), nullptr);
  EXPECT_FALSE(at.Find(StepKind::kFinishJob));

  at.Take(StallStep::kEnd);
  EXPECT_EQ(at.ThePod(), nullptr);
  at.Take(FinishJobStep::kNormal);
  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
}

TEST(StallTest, TheAgeOfAJobThatNobodyHasStartedIsPartOfTheState) {
  ActorWorld at(kOnlyStalls);
  at.AddJob();
  const base::Hash128 at_first = ViewDigest(at.world, {});
  at.world.now_ms += 1'000;
  EXPECT_NE(ViewDigest(at.world, {}), at_first);
}

}  // namespace
}  // namespace sim
