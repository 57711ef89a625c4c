#include "sim/kube/job_controller.h"

#include <algorithm>
#include <memory>

#include "gtest/gtest.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

std::shared_ptr<api::ConfigMap> PlanChunk() {
  auto chunk = std::make_shared<api::ConfigMap>();
  chunk->mutable_metadata()->set_namespace_("test");
  chunk->mutable_metadata()->set_name("chunk");
  return chunk;
}

// Sets the TTL, as the manager does after recording a Job's result.
void SetTtl(ActorWorld& at) {
  auto job = std::make_shared<api::Job>(*at.TheJob());
  job->mutable_spec()->set_ttl_seconds_after_finished(300);
  ASSERT_TRUE(Update(at.server, at.world, "test", job, api::Subresource::kMain).status.ok());
}

TEST(JobControllerTest, OnlyOneRealmIsMisroutedToTheSecondDatabase) {
  ActorWorld at({.wrong_database = true});
  at.AddJob();
  while (at.world.truth.databases.size() < 3) at.world.truth.databases.emplace_back(Database());
  const auto is_misrouted_in = [&](const std::string& realm) {
    at.world.truth.operations.Edit(TestJob().operation_id).coordination_digest = realm;
    return at.Find(StartPodStep::kWrongDatabase).has_value();
  };
  EXPECT_TRUE(is_misrouted_in(at.TheDatabase().coordination_digest));
  EXPECT_FALSE(is_misrouted_in("another realm"));
  at.world.truth.assumptions.Drop(Assumption::kOneRealmPerDatabase);
  EXPECT_TRUE(is_misrouted_in("another realm"));
}

TEST(JobControllerTest, AStoredJobsPodIsCreatedAndRunningInOneStep) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);

  const api::Pod& pod = *at.ThePod();
  const api::Job& job = *at.TheJob();
  EXPECT_EQ(pod.metadata().name(), PodNameOf(job, 0));
  EXPECT_TRUE(ControlledBy(pod.metadata(), job.metadata().uid()));
  ASSERT_EQ(pod.metadata().owner_references_size(), 1);
  EXPECT_TRUE(pod.metadata().owner_references(0).block_owner_deletion());
  EXPECT_EQ(pod.status().phase(), api::pod_phase::kRunning);
  EXPECT_TRUE(ExecutorStatusOf(pod)->state().has_running());
  EXPECT_EQ(job.status().active(), 1);
  EXPECT_EQ(job.status().start_time_ms(), kTestStartMs);
  EXPECT_EQ(at.TheOperation().executions, Count::kOne);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
}

TEST(JobControllerTest, ThePodCarriesItsTemplatesLabelsAndSpec) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);

  const api::PodTemplateSpec& made_of = at.TheJob()->spec().template_();
  for (const auto& [key, value] : made_of.metadata().labels()) {
    EXPECT_EQ(at.ThePod()->metadata().labels().at(key), value);
  }
  EXPECT_EQ(at.ThePod()->spec().containers_size(), made_of.spec().containers_size());
}

TEST(JobControllerTest, AJobIsCompleteOnceItsPodSucceeded) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_FALSE(at.Find(StepKind::kFinishJob).has_value());
  at.Take(RunStep::kFinish);
  EXPECT_FALSE(IsFinished(*at.TheJob(), nullptr));
  at.Take(StepKind::kFinishJob);

  int64_t finished_ms = 0;
  ASSERT_TRUE(IsFinished(*at.TheJob(), &finished_ms));
  EXPECT_EQ(finished_ms, at.world.now_ms);
  EXPECT_EQ(at.TheJob()->status().conditions(0).type(), api::condition::kJobSuccessCriteriaMet);
  EXPECT_EQ(at.TheJob()->status().conditions(1).type(), api::condition::kJobComplete);
  EXPECT_EQ(at.TheJob()->status().conditions(1).reason(), "CompletionsReached");
}

TEST(JobControllerTest, AFailedPodFailsTheJobAndHasNoSuccessor) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(KillPodStep{KillPodStep::kHard, 0});
  at.Take(StepKind::kFinishJob);

  EXPECT_EQ(at.TheJob()->status().conditions(1).type(), api::condition::kJobFailed);
  EXPECT_EQ(at.TheJob()->status().conditions(0).reason(), api::reason::kBackoffLimitExceeded);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
}

TEST(JobControllerTest, AJobPastItsDeadlineHasItsPodDeleted) {
  ActorWorld at;
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.AddJob({.window_ms = 900'000, .deadline_seconds = 60});
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kPause, 2});  // The dirty row, and one statement.
  EXPECT_FALSE(at.Find(FinishJobStep::kDeadline).has_value());
  at.Take(StepKind::kAdvanceClock);
  ASSERT_EQ(at.world.now_ms, kTestStartMs + 60'000);
  at.Take(FinishJobStep::kDeadline);

  EXPECT_TRUE(PodsOf(at.world, *at.TheJob()).empty());
  EXPECT_TRUE(at.world.runs.empty());
  EXPECT_EQ(at.TheJob()->status().failed(), 1);
  EXPECT_EQ(at.TheJob()->status().conditions(0).reason(), api::reason::kDeadlineExceeded);
}

TEST(JobControllerTest, APodWaitsForTheVolumeItMounts) {
  ActorWorld at;
  at.AddJob({.mounts = "chunk"});
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kPending);
  EXPECT_TRUE(at.world.runs.empty());
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));

  at.Add(PlanChunk());
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kRunning);
  EXPECT_EQ(at.world.runs.size(), 1u);
}

TEST(JobControllerTest, APodThatNeverStartedIsDeletedAtTheDeadline) {
  ActorWorld at;
  at.AddJob({.mounts = "chunk", .deadline_seconds = 60});
  at.Take(StepKind::kStartPod);
  at.world.now_ms += 60'000;
  at.Take(FinishJobStep::kDeadline);

  EXPECT_TRUE(PodsOf(at.world, *at.TheJob()).empty());
  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
}

TEST(CollectionTest, TtlDeletesJobPodsAndLogs) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);
  at.Take(StepKind::kFinishJob);
  SetTtl(at);
  EXPECT_FALSE(at.Find(StepKind::kCollect).has_value());
  at.world.now_ms += 300'000;
  at.Take(CollectStep::kExpiredJob);

  EXPECT_EQ(at.TheJob(), nullptr);
  EXPECT_EQ(at.ThePod(), nullptr);
  EXPECT_TRUE(at.world.logs.empty());
  EXPECT_TRUE(at.world.runs.empty());
}

TEST(CollectionTest, DeletingAJobDoesNotStopItsPodAtThatMoment) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  ASSERT_TRUE(Delete(at.server, at.world, "test", api::KeyOf(*at.TheJob())).status.ok());
  at.Take(CollectStep::kAllGarbage);

  ASSERT_NE(at.ThePod(), nullptr);
  EXPECT_NE(at.ThePod()->metadata().deletion_timestamp_ms(), 0);
  EXPECT_TRUE(at.Find(RunStep::kFinish).has_value()) << "its child may still run";
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));

  at.Take(KillPodStep{KillPodStep::kGraceful, 0});
  EXPECT_EQ(at.ThePod(), nullptr);
  EXPECT_FALSE(CanRun(at.world, at.TheOperation()));
}

// ---- Duplicate Pods ----

TEST(SecondPodTest, IsNotStartedByDefault) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
}

TEST(SecondPodTest, RunsConcurrentlyUnderTheSameJob) {
  ActorWorld at({.kills = false, .late_clock = false, .second_pods = true});
  at.UseSchema(3);
  TestJob job{.operation = api::runner_operation::kApply};
  at.AddJob(job);
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kPause, 1});
  EXPECT_EQ(at.Find(StartPodStep::kDuplicate)->cost, 1);
  at.Take(StartPodStep::kDuplicate);

  EXPECT_EQ(at.TheOperation(job).executions, Count::kMore);
  EXPECT_EQ(at.TheOperation(job).effect[0].committed, 1) << "what the first did stays known";
  EXPECT_EQ(PodsOf(at.world, *at.TheJob()).size(), 2u);
  EXPECT_EQ(at.TheJob()->status().active(), 2);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value()) << "two are enough";
}

TEST(SecondPodTest, IsBlockedByTheMigrationLock) {
  ActorWorld at({.kills = false, .late_clock = false, .second_pods = true});
  at.UseMigration({{.statements = 3, .transactional = true}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kPause, 1});
  const std::string first = at.ThePod()->metadata().name();
  at.Take(StartPodStep::kDuplicate);
  for (const WorldStep& step : at.Offer()) {
    if (step.Is(RunStep::kFinish) && step.target.name != first) {
      EXPECT_EQ(step.As<RunStep>().statements, 0);
      at.Take(step);
      break;
    }
  }
  EXPECT_EQ(at.TheDatabase().files[0].committed, 0);
  EXPECT_EQ(at.TheOperation().effect.size(), 1u);
}

TEST(SecondPodTest, KeepsRunningAfterTheJobDeletesIt) {
  ActorWorld at({.late_clock = false, .second_pods = true});
  at.UseSchema(3);
  TestJob job{.operation = api::runner_operation::kApply};
  at.AddJob(job);
  at.Take(StepKind::kStartPod);
  at.Take(KillPodStep{KillPodStep::kHard, 0});
  at.Take(StartPodStep::kDuplicate);
  at.Take(StepKind::kFinishJob);
  EXPECT_EQ(at.TheJob()->status().conditions(1).type(), api::condition::kJobFailed);
  EXPECT_EQ(at.TheJob()->status().failed(), 2) << "deleted Pods are counted";
  EXPECT_TRUE(CanRun(at.world, at.TheOperation(job)));
  at.Take(RunStep{RunStep::kPause, 2});
  EXPECT_EQ(at.TheDatabase().in_force, 2);

  at.Take(KillPodStep::kGraceful);
  EXPECT_FALSE(CanRun(at.world, at.TheOperation(job)));
}

TEST(SecondPodTest, MayReplaceADeletedPod) {
  ActorWorld at({.kills = false, .late_clock = false, .second_pods = true, .lost_nodes = true});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(NodeStep::kPartition);
  at.world.now_ms += kNodeForgottenAfterMs;
  at.Take(NodeStep::kFailPod);
  at.Take(NodeStep::kDeletePod);
  at.Take(StartPodStep::kDuplicate);
  EXPECT_EQ(at.world.runs.size(), 2u);
  EXPECT_EQ(at.TheOperation().executions, Count::kMore);
}

// ---- Suspended and scaled-down Jobs ----

template <class Change>
void ChangeSpec(ActorWorld& at, Change change) {
  auto job = std::make_shared<api::Job>(*at.TheJob());
  change(*job->mutable_spec());
  ASSERT_TRUE(Update(at.server, at.world, "another", job, api::Subresource::kMain).status.ok());
}

TEST(SuspendedJobTest, LosesItsPodUncountedAndMakesAnotherWhenResumed) {
  ActorWorld at({.kills = false, .late_clock = false});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.world.now_ms += 10'000;
  ChangeSpec(at, [](api::JobSpec& spec) { spec.set_suspend(true); });
  at.Take(FinishJobStep::kWithdraw);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation())) << "its Pod has yet to stop";
  EXPECT_FALSE(DeadlineOf(*at.TheJob()).has_value());
  at.Take(KillPodStep::kGraceful);
  EXPECT_EQ(at.ThePod(), nullptr);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
  EXPECT_FALSE(at.Find(StepKind::kFinishJob).has_value());

  ChangeSpec(at, [](api::JobSpec& spec) { spec.set_suspend(false); });
  at.Take(StepKind::kStartPod);
  const api::JobStatus& status = at.TheJob()->status();
  EXPECT_EQ(status.active(), 1);
  EXPECT_EQ(status.succeeded() + status.failed(), 0);
  EXPECT_EQ(status.start_time_ms(), at.world.now_ms) << "the start time is reset";
  EXPECT_EQ(status.conditions(0).type(), api::condition::kJobSuspended);
  EXPECT_EQ(status.conditions(0).status(), api::condition_status::kFalse);
  EXPECT_EQ(at.TheOperation().executions, Count::kMore);
}

TEST(SuspendedJobTest, LosesNothingWhenItIsResumedInTime) {
  ActorWorld at({.kills = false, .late_clock = false});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  ChangeSpec(at, [](api::JobSpec& spec) { spec.set_suspend(true); });
  ChangeSpec(at, [](api::JobSpec& spec) { spec.set_suspend(false); });
  EXPECT_FALSE(at.Find(StepKind::kFinishJob).has_value());
  at.Take(RunStep::kFinish);
  at.Take(StepKind::kFinishJob);
  EXPECT_EQ(at.TheJob()->status().succeeded(), 1);
}

TEST(SuspendedJobTest, IsFinishedWhenItsPodHasEnded) {
  ActorWorld at({.kills = false, .late_clock = false});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);
  ChangeSpec(at, [](api::JobSpec& spec) { spec.set_suspend(true); });
  EXPECT_FALSE(at.Find(FinishJobStep::kWithdraw).has_value());
  at.Take(StepKind::kFinishJob);
  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
}

TEST(SuspendedJobTest, ScalingToZeroDeletesThePodAndPreservesStartTime) {
  ActorWorld at({.kills = false, .late_clock = false});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.world.now_ms += 10'000;
  ChangeSpec(at, [](api::JobSpec& spec) { spec.set_parallelism(0); });
  at.Take(FinishJobStep::kWithdraw);
  at.Take(KillPodStep::kGraceful);
  ChangeSpec(at, [](api::JobSpec& spec) { spec.set_parallelism(1); });
  at.Take(StepKind::kStartPod);
  EXPECT_TRUE(at.TheJob()->status().conditions().empty());
  EXPECT_EQ(at.TheJob()->status().start_time_ms(), kTestStartMs);
}

TEST(LostPodTest, DelaysJobFailurePastTheDeadline) {
  ActorWorld at({.kills = false, .late_clock = false, .lost_nodes = true});
  at.AddJob({.window_ms = 900'000, .deadline_seconds = 60});
  at.Take(StepKind::kStartPod);
  at.Take(NodeStep::kPartition);
  at.world.now_ms += 60'000;
  at.Take(FinishJobStep::kDeadline);
  EXPECT_FALSE(IsFinished(*at.TheJob(), nullptr));
  EXPECT_EQ(TerminatingSince(*at.TheJob()), at.world.now_ms);
  EXPECT_EQ(at.TheJob()->status().conditions(0).type(), api::condition::kJobFailureTarget);
  EXPECT_FALSE(at.Find(StepKind::kFinishJob).has_value());

  at.world.now_ms += kNodeForgottenAfterMs;
  at.Take(NodeStep::kFailPod);
  at.Take(StepKind::kFinishJob);
  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
  EXPECT_EQ(at.TheJob()->status().conditions(1).reason(), api::reason::kDeadlineExceeded);
}

TEST(LingeringPodTest, OutlivesItsJobAtTheDeadline) {
  ActorWorld at({.late_clock = false, .lingering_pods = true});
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.AddJob({.window_ms = 900'000, .deadline_seconds = 60});
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kPause, 1});
  at.world.now_ms += 60'000;
  EXPECT_EQ(at.Find(FinishJobStep::kLinger)->cost, 1);
  at.Take(FinishJobStep::kLinger);

  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kRunning);
  EXPECT_NE(at.ThePod()->metadata().deletion_timestamp_ms(), 0);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));
  at.Take(KillPodStep::kGraceful);
  EXPECT_EQ(at.ThePod(), nullptr);
}

TEST(CollectionTest, PiecewiseTheTtlTakesThePodsBeforeTheJob) {
  ActorWorld at({.late_clock = false, .piecewise_ttl = true});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);
  at.Take(StepKind::kFinishJob);
  SetTtl(at);
  at.world.now_ms += 300'000;
  EXPECT_FALSE(at.Find(CollectStep::kExpiredJob).has_value());
  at.Take(CollectStep::kExpiredJobPods);
  EXPECT_EQ(at.ThePod(), nullptr);
  ASSERT_NE(at.TheJob(), nullptr) << "a reader finds the Job without its evidence";
  at.Take(CollectStep::kAllGarbage);
  EXPECT_EQ(at.TheJob(), nullptr);
}

TEST(CollectionTest, PiecewiseGarbageGoesInAnyOrder) {
  ActorWorld at({.late_clock = false, .piecewise_garbage = true});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);
  ASSERT_TRUE(Delete(at.server, at.world, "test", api::KeyOf(*at.TheJob())).status.ok());
  // An expired Job can be garbage too, and a replay needs different labels for the two steps.
  EXPECT_TRUE(at.Find(StepKind::kCollect)->label.ends_with(" as garbage"));
  at.Take(CollectStep::kOneObject);
  EXPECT_EQ(at.ThePod(), nullptr);
  EXPECT_FALSE(at.Find(StepKind::kCollect).has_value());
}

// Deletes the ServiceAccount that the Pod needs.
void TakeAccountAway(ActorWorld& at) {
  Delete(at.server, at.world, "test", {api::Kind::kServiceAccount, "test", "default"});
}
void BringAccountBack(ActorWorld& at) {
  auto account = std::make_shared<api::ServiceAccount>();
  account->mutable_metadata()->set_namespace_("test");
  account->mutable_metadata()->set_name("default");
  at.Add(std::move(account));
}

TEST(JobControllerTest, RejectedPodStartsTheJobAndIsRetried) {
  ActorWorld at;
  at.AddJob();
  TakeAccountAway(at);
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.ThePod(), nullptr);
  EXPECT_EQ(at.TheJob()->status().active(), 0);
  EXPECT_EQ(at.TheJob()->status().start_time_ms(), kTestStartMs);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());

  at.world.now_ms += 1000;
  BringAccountBack(at);
  at.Take(StepKind::kStartPod);
  ASSERT_NE(at.ThePod(), nullptr);
  EXPECT_EQ(at.TheJob()->status().active(), 1);
  EXPECT_EQ(at.TheJob()->status().start_time_ms(), kTestStartMs);
}

// An endless retry would keep the clock from advancing.
TEST(JobControllerTest, RejectedPodOfAJobWithoutADeadlineIsNotRetriedInVain) {
  ActorWorld at;
  at.AddJob();
  auto job = std::make_shared<api::Job>(*at.TheJob());
  job->mutable_spec()->clear_active_deadline_seconds();
  ASSERT_TRUE(Update(at.server, at.world, "test", job, api::Subresource::kMain).status.ok());
  TakeAccountAway(at);
  at.Take(StepKind::kStartPod);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());

  BringAccountBack(at);
  EXPECT_TRUE(at.Find(StepKind::kStartPod).has_value());
}

TEST(JobControllerTest, AJobThatNeverHadAPodFailsAtItsDeadlineAndStartsNoneAfterIt) {
  ActorWorld at;
  at.AddJob();
  TakeAccountAway(at);
  at.Take(StepKind::kStartPod);
  at.world.now_ms = *DeadlineOf(*at.TheJob());
  BringAccountBack(at);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
  at.Take(FinishJobStep::kDeadline);
  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
  EXPECT_EQ(at.TheJob()->status().failed(), 0);
  EXPECT_EQ(at.TheJob()->status().conditions(0).reason(), api::reason::kDeadlineExceeded);
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
}

TEST(JobControllerTest, RetriesUpToBackoffLimit) {
  ActorWorld at({.kills = true});
  at.AddJob();
  auto job = std::make_shared<api::Job>(*at.TheJob());
  job->mutable_spec()->set_backoff_limit(1);
  ASSERT_TRUE(Update(at.server, at.world, "test", job, api::Subresource::kMain).status.ok());
  at.Take(StepKind::kStartPod);
  at.Take(KillPodStep::kHard);
  EXPECT_FALSE(at.Find(StepKind::kFinishJob).has_value());
  at.Take(StartPodStep::kRetry);
  at.Take(KillPodStep::kHard);
  EXPECT_FALSE(at.Find(StartPodStep::kRetry).has_value());
  EXPECT_TRUE(at.Find(StepKind::kFinishJob).has_value());
}

}  // namespace
}  // namespace sim
