#include "sim/kube/kubelet.h"

#include "gtest/gtest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

constexpr WorldRules kNoFaults{
    .kills = false, .lose_logs = false, .late_clock = false, .slow_runs = false};

WorldRules With(bool WorldRules::* rule) {
  WorldRules rules = kNoFaults;
  rules.*rule = true;
  return rules;
}

api::FrameFailure FailureIn(const ActorWorld& at) {
  const TestJob job;
  return api::ParseFrame(at.Log(), {.operation = job.operation, .operation_id = job.operation_id})
      .failure;
}

api::Response ReadLog(const ActorWorld& at) {
  return at.server.Log(at.world, {.namespace_ = "test",
                                  .pod = at.ThePod()->metadata().name(),
                                  .container = api::kExecutorContainer});
}

// Adds a migration that claims the test Job. Log faults and evictions apply only to claimed Jobs.
void Claim(ActorWorld& at) {
  auto migration = std::make_shared<api::PtahMigration>();
  migration->mutable_metadata()->set_namespace_("test");
  migration->mutable_metadata()->set_name("m");
  at.Add(migration);
  auto claimed =
      std::make_shared<api::PtahMigration>(*at.world.Get<api::PtahMigration>("test", "m"));
  claimed->mutable_status()->mutable_active_operation()->set_job_name("apply");
  claimed->mutable_status()->mutable_active_operation()->set_id(TestJob().operation_id);
  ASSERT_TRUE(Update(at.server, at.world, "test", claimed, api::Subresource::kStatus).status.ok());
}

void RunTheJob(ActorWorld& at) {
  Claim(at);
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);
}

TEST(LogTest, IsIntactWithoutFaults) {
  ActorWorld at(kNoFaults);
  RunTheJob(at);
  EXPECT_FALSE(at.Find(StepKind::kLoseLog).has_value());
}

TEST(LogTest, RecoversFromTemporaryUnavailability) {
  ActorWorld at(With(&WorldRules::slow_logs));
  RunTheJob(at);
  const std::string whole = at.Log();
  EXPECT_EQ(at.Find(LogStep::kUnavailable)->cost, 1);
  at.Take(LogStep::kUnavailable);
  const api::Response held = ReadLog(at);
  EXPECT_FALSE(held.status.ok());
  EXPECT_FALSE(api::IsNotFound(held.status)) << "NotFound would say that it is gone for good";
  EXPECT_TRUE(at.TheOperation().disturbed);

  EXPECT_EQ(at.Find(LogStep::kRecover)->cost, 0);
  at.Take(LogStep::kRecover);
  EXPECT_EQ(ReadLog(at).bytes, whole);
}

TEST(LogTest, CanStayUnavailableForever) {
  ActorWorld at(With(&WorldRules::slow_logs));
  RunTheJob(at);
  at.Take(LogStep::kUnavailableForever);
  EXPECT_FALSE(ReadLog(at).status.ok());
  EXPECT_FALSE(api::IsNotFound(ReadLog(at).status));
  EXPECT_FALSE(at.Find(StepKind::kLoseLog).has_value());
}

TEST(LogTest, UnreadableContentIsNotInTheView) {
  ActorWorld at(With(&WorldRules::slow_logs));
  RunTheJob(at);
  at.Take(LogStep::kUnavailable);
  const base::Hash128 view = ViewDigest(at.world, {});
  at.world.logs.Edit(at.ThePod()->metadata().uid()).content = {1, 2};
  EXPECT_EQ(ViewDigest(at.world, {}), view);
}

TEST(LogTest, TruncationRemovesTheEndOfTheFrame) {
  ActorWorld at(With(&WorldRules::truncated_logs));
  RunTheJob(at);
  at.Take(LogStep::kTruncate);
  EXPECT_EQ(FailureIn(at), api::FrameFailure::kIncomplete);
  EXPECT_FALSE(at.Find(StepKind::kLoseLog).has_value()) << "once is enough";
}

TEST(LogTest, ForeignFrameIsValidButForAnotherOperation) {
  ActorWorld at(With(&WorldRules::foreign_frames));
  RunTheJob(at);
  at.Take(LogStep::kForeignFrame);
  EXPECT_EQ(FailureIn(at), api::FrameFailure::kWrongAttempt);
  EXPECT_FALSE(at.Find(StepKind::kLoseLog).has_value());
}

TEST(LogTest, UnclaimedLogGetsNoFaults) {
  ActorWorld at(With(&WorldRules::truncated_logs));
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);
  EXPECT_FALSE(at.Find(StepKind::kLoseLog).has_value());
}

TEST(RunnerTest, ReportsProtocolMismatchWithoutStarting) {
  ActorWorld at(With(&WorldRules::protocol_mismatch));
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.Find(RunStep::kProtocolMismatch)->cost, 1);
  at.Take(RunStep::kProtocolMismatch);
  EXPECT_EQ(FailureIn(at), api::FrameFailure::kProtocolMismatch);
  EXPECT_EQ(at.TerminationMessage(), "");
  EXPECT_EQ(at.TheDatabase().files[0].committed, 0);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kFailed);
  EXPECT_FALSE(CanRun(at.world, at.TheOperation()));
}

TEST(MislaidContainerTest, IsReportedTerminatedButKeepsRunning) {
  ActorWorld at(With(&WorldRules::mislaid_containers));
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.Find(KillPodStep::kLoseTrack)->cost, 1);
  at.Take(KillPodStep::kLoseTrack);

  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kFailed);
  EXPECT_EQ(ExecutorStatusOf(*at.ThePod())->state().terminated().reason(),
            api::reason::kContainerStatusUnknown);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));
  at.Take(StepKind::kFinishJob);
  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
  at.Take(RunStep::kFinish);
  EXPECT_TRUE(at.TheDatabase().files[0].recorded);
  EXPECT_FALSE(ReadLog(at).status.ok()) << "the kubelet has lost track of it";
  EXPECT_FALSE(CanRun(at.world, at.TheOperation()));
}

TEST(RestartedContainerTest, RunsTwiceInOnePod) {
  ActorWorld at(With(&WorldRules::restarted_containers));
  at.UseSchema(2);
  const TestJob job{.operation = api::runner_operation::kApply};
  at.AddJob(job);
  at.Take(StepKind::kStartPod);
  const std::string pod = at.ThePod()->metadata().uid();
  at.Take(KillPodStep{KillPodStep::kRestart, 1});

  EXPECT_EQ(at.ThePod()->metadata().uid(), pod);
  EXPECT_EQ(ExecutorStatusOf(*at.ThePod())->restart_count(), 1);
  EXPECT_EQ(at.TheOperation(job).executions, Count::kMore);
  EXPECT_FALSE(at.Find(KillPodStep::kRestart).has_value()) << "twice is enough";
  at.Take(RunStep{RunStep::kFinish, 0});
  EXPECT_EQ(at.TheDatabase().in_force, 1);
  EXPECT_EQ(at.Frame(job)->error().code(), "StalePlan");
}

TEST(EvictionTest, DeletesThePodAndStopsItLater) {
  ActorWorld at(With(&WorldRules::evictions));
  at.UseMigration({{.statements = 3, .transactional = false}});
  Claim(at);
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.Find(KillPodStep::kEvict)->cost, 1);
  at.Take(KillPodStep::kEvict);

  ASSERT_NE(at.ThePod(), nullptr);
  EXPECT_NE(at.ThePod()->metadata().deletion_timestamp_ms(), 0);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kRunning);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation())) << "its child runs on meanwhile";
  EXPECT_TRUE(at.Find(RunStep::kFinish).has_value());
  EXPECT_FALSE(at.Find(KillPodStep::kEvict).has_value());

  at.Take(KillPodStep::kGraceful);
  EXPECT_EQ(at.ThePod(), nullptr) << "and its log with it";
  EXPECT_TRUE(at.world.logs.empty());
  at.Take(StepKind::kFinishJob);
  EXPECT_EQ(at.TheJob()->status().conditions(1).type(), api::condition::kJobFailed);
}

}  // namespace
}  // namespace sim
