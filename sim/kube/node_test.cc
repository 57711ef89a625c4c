#include "sim/kube/node.h"

#include "gtest/gtest.h"
#include "lifecycle/api/names.h"
#include "sim/kube/kubelet.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

constexpr WorldRules kLosesNodes{
    .kills = false, .lose_logs = false, .late_clock = false, .lost_nodes = true};

// A migration's Apply of three statements whose node is lost after the first.
void LoseNode(ActorWorld& at, NodeStep::Mode mode) {
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kPause, 1});
  at.Take(mode);
}

void ForgetIt(ActorWorld& at) {
  at.world.now_ms += kNodeForgottenAfterMs;
  at.Take(NodeStep::kFailPod);
  at.Take(NodeStep::kDeletePod);
}

TEST(NodeTest, IsNotLostByDefault) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_FALSE(at.Find(StepKind::kNode).has_value());
}

TEST(NodeTest, PodIsUnreadyUntilItsNodeIsBack) {
  WorldRules rules = kLosesNodes;
  rules.unready_pods = true;
  ActorWorld at(rules);
  LoseNode(at, NodeStep::kPartition);
  at.Take(NodeStep::kMarkPod);
  EXPECT_TRUE(IsMarkedUnready(*at.ThePod()));
  EXPECT_FALSE(at.Find(NodeStep::kMarkPod));
  at.Take(NodeStep::kReconnect);
  EXPECT_FALSE(IsMarkedUnready(*at.ThePod()));
}

TEST(NodeTest, PartitionFreezesPodStatusWhileTheProcessRuns) {
  ActorWorld at(kLosesNodes);
  LoseNode(at, NodeStep::kPartition);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));
  at.Take(RunStep::kFinish);

  EXPECT_TRUE(at.TheDatabase().files[0].recorded);
  EXPECT_TRUE(at.TheOperation().finished_ok);
  EXPECT_FALSE(CanRun(at.world, at.TheOperation()));
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kRunning) << "its exit was not reported";
  EXPECT_FALSE(at.Find(StepKind::kFinishJob).has_value());
}

TEST(NodeTest, PartitionAndCrashLookTheSame) {
  ActorWorld goes_on(kLosesNodes);
  LoseNode(goes_on, NodeStep::kPartition);
  ActorWorld dead(kLosesNodes);
  LoseNode(dead, NodeStep::kCrash);
  EXPECT_EQ(ViewDigest(goes_on.world, {}), ViewDigest(dead.world, {}));
  EXPECT_NE(TruthDigest(goes_on.world, {}), TruthDigest(dead.world, {}));
  EXPECT_FALSE(CanRun(dead.world, dead.TheOperation()));
}

TEST(NodeTest, UnreachableNodeServesNoLog) {
  ActorWorld at(kLosesNodes);
  LoseNode(at, NodeStep::kPartition);
  at.Take(RunStep::kFinish);
  EXPECT_TRUE(at.world.logs.Get(at.ThePod()->metadata().uid())->unreadable);
  EXPECT_FALSE(at.Find(StepKind::kLoseLog).has_value()) << "it comes back with its node only";
}

TEST(NodeTest, ReconnectedNodeReportsAgain) {
  ActorWorld at(kLosesNodes);
  LoseNode(at, NodeStep::kPartition);
  const std::string uid = at.ThePod()->metadata().uid();
  EXPECT_TRUE(at.world.logs.Get(uid)->unreadable);
  at.Take(NodeStep::kReconnect);
  EXPECT_FALSE(at.world.logs.Get(uid)->unreadable);
  at.Take(RunStep::kFinish);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kSucceeded);
  EXPECT_TRUE(at.Frame().has_value());
}

TEST(NodeTest, PodIsFailedAfterTheTimeoutWhileStillRunning) {
  ActorWorld at(kLosesNodes);
  LoseNode(at, NodeStep::kPartition);
  EXPECT_FALSE(at.Find(NodeStep::kFailPod).has_value());
  EXPECT_EQ(NextClockTarget(at.world), kTestStartMs + kNodeForgottenAfterMs);
  at.world.now_ms += kNodeForgottenAfterMs;
  at.Take(NodeStep::kFailPod);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kFailed);
  EXPECT_EQ(ExecutorStatusOf(*at.ThePod())->state().has_terminated(), false);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));

  at.Take(NodeStep::kDeletePod);
  EXPECT_EQ(at.ThePod(), nullptr);
  ASSERT_EQ(at.world.runs.size(), 1u);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));
}

TEST(NodeTest, PermanentLossFreezesThePod) {
  WorldRules rules = kLosesNodes;
  rules.nodes_stay_lost = true;
  ActorWorld at(rules);
  LoseNode(at, NodeStep::kPartition);
  at.world.now_ms += kNodeForgottenAfterMs;
  EXPECT_FALSE(at.Find(StepKind::kNode).has_value());
  at.Take(RunStep::kFinish);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kRunning);
}

TEST(NodeTest, ProcessOutlivesItsDeletedPod) {
  ActorWorld at(kLosesNodes);
  LoseNode(at, NodeStep::kPartition);
  ForgetIt(at);
  at.Take(RunStep::kFinish);
  EXPECT_TRUE(at.TheDatabase().files[0].recorded);
  EXPECT_TRUE(at.world.runs.empty());
  EXPECT_TRUE(at.world.logs.empty());
  EXPECT_FALSE(CanRun(at.world, at.TheOperation()));
}

TEST(NodeTest, OrphanedProcessEndsAtItsOwnDeadline) {
  ActorWorld at(kLosesNodes);
  LoseNode(at, NodeStep::kPartition);
  ForgetIt(at);
  at.Take(RunStep{RunStep::kPause, 2});
  at.Take(StepKind::kFinishJob);
  EXPECT_EQ(at.Find(StepKind::kAdvanceClock)->cost, 0) << "the clock does not wait for it";
  const int64_t killed_at_ms = at.TheOperation().execution_not_after_ms + 20'000;
  while (at.world.now_ms < killed_at_ms) {
    ASSERT_EQ(at.world.runs.size(), 1u);
    EXPECT_TRUE(CanRun(at.world, at.TheOperation()));
    at.actors.Take(at.world, {.action = ClockStep{}});
    EndStep(at.world, {});
  }
  EXPECT_TRUE(at.world.runs.empty());
  EXPECT_FALSE(at.TheDatabase().files[0].recorded);
  EXPECT_EQ(at.TheDatabase().files[0].committed, 2);
}

TEST(NodeTest, StateKeyUsesRelativeLossTime) {
  ActorWorld at(kLosesNodes);
  LoseNode(at, NodeStep::kPartition);
  World later = at.world;
  const base::Hash128 truth = TruthDigest(later, {});
  later.now_ms += 1;
  EXPECT_NE(TruthDigest(later, {}), truth) << "the cluster gives it up a moment sooner";
  later.runs[0].Edit().lost_at_ms += 1;
  for (const auto& [id, operation] : at.world.truth.operations) {
    later.truth.operations.Edit(id).dispatch_not_after_ms += 1;
    later.truth.operations.Edit(id).execution_not_after_ms += 1;
  }
  EXPECT_EQ(TruthDigest(later, {}), truth);
}

TEST(NodeTest, AReaderLosesItsNodeInItsFirstAttemptOnly) {
  ActorWorld at(kLosesNodes);
  TestJob reader{.operation = api::runner_operation::kMigrationHistory};
  at.AddJob(reader);
  at.Take(StepKind::kStartPod);
  EXPECT_TRUE(at.Find(NodeStep::kPartition).has_value());
  at.world.truth.operations.Edit(reader.operation_id).repeated = true;
  EXPECT_FALSE(at.Find(StepKind::kNode).has_value());
}

}  // namespace
}  // namespace sim
