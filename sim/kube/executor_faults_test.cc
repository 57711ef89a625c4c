// Tests of the faults that an assumption limits, with and without that assumption.

#include "gtest/gtest.h"
#include "lifecycle/api/names.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

// The parameter is whether the assumption is dropped.
class ExecutorFaultTest : public testing::TestWithParam<bool> {
 protected:
  // Starts a migration that sends its dirty row, one statement and its COMMIT.
  void Start(Assumption assumption) {
    if (GetParam()) at_.world.truth.assumptions.Drop(assumption);
    at_.UseMigration({{.statements = 1}});
    at_.AddJob();
    at_.Take(StepKind::kStartPod);
  }
  bool Committed() const { return at_.TheDatabase().files[0].committed > 0; }

  ActorWorld at_{{.paused_nodes = true, .lost_commits = true, .orphaned_statements = true}};
};

TEST_P(ExecutorFaultTest, APausedNodeOutlivesItsDeadlineOnlyWithoutTheAssumption) {
  Start(Assumption::kExecutorStopsOnTime);
  at_.Take(NodeStep::kPause);
  EXPECT_FALSE(at_.Find(StepKind::kRun));
  while (at_.Find(StepKind::kAdvanceClock)) at_.Take(StepKind::kAdvanceClock);
  ASSERT_EQ(CanRun(at_.world, at_.TheOperation()), GetParam());
  if (!GetParam()) return;
  at_.Take(NodeStep::kResume);
  at_.Take(RunStep::kFinish);
  EXPECT_TRUE(Committed());
}

TEST_P(ExecutorFaultTest, AReadingPassesAnOrphanedStatementOnlyWithoutTheAssumption) {
  Start(Assumption::kSessionsHoldTheDatabaseLock);
  at_.Take(KillPodStep{KillPodStep::kOrphan, 2});
  EXPECT_TRUE(HasEnded(*at_.ThePod()));
  EXPECT_FALSE(CanRun(at_.world, at_.TheOperation()));
  EXPECT_TRUE(HasOrphan(at_.world, at_.TheOperation()));
  at_.AddJob({.name = "read", .operation = "migration-history", .operation_id = "reading"});
  at_.Take(StepKind::kStartPod);
  EXPECT_EQ(at_.Find(RunStep::kFinish).has_value(), GetParam());
  EXPECT_FALSE(Committed());
  at_.Take(RunStep::kCommitOrphan);
  EXPECT_TRUE(Committed());
  EXPECT_TRUE(at_.Find(RunStep::kFinish));
}

TEST_P(ExecutorFaultTest, AnOrphanedStatementMayRollBack) {
  Start(Assumption::kSessionsHoldTheDatabaseLock);
  at_.Take(KillPodStep{KillPodStep::kOrphan, 2});
  at_.Take(RunStep::kRollBackOrphan);
  EXPECT_FALSE(Committed());
  EXPECT_TRUE(at_.TheDatabase().files[0].dirty);
  EXPECT_FALSE(HasOrphan(at_.world, at_.TheOperation()));
}

TEST_P(ExecutorFaultTest, ALostCommitIsReportedAsFailedOnlyWithoutTheAssumption) {
  namespace outcome = lifecycle::api::report_outcome;
  Start(Assumption::kLostCommitIsReported);
  at_.Take(RunStep{RunStep::kLoseCommit, 3});
  EXPECT_EQ(at_.TheDatabase().files[0].committed, 1);
  EXPECT_TRUE(at_.TheDatabase().files[0].dirty);
  EXPECT_EQ(at_.Frame().value().migration_run().outcome(),
            GetParam() ? outcome::kFailed : outcome::kUnknown);
}

INSTANTIATE_TEST_SUITE_P(Dropped, ExecutorFaultTest, testing::Bool());

}  // namespace
}  // namespace sim
