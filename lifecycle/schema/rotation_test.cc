// Tests rotating the execution binding at each stage of a claim, and the cleanup afterwards.

#include <gtest/gtest.h>

#include <string>

#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::schema {
namespace {

std::string OtherImage(char digit) {
  return "registry.example/ptah@sha256:" + std::string(64, digit);
}

// Simulates an upgrade to different component versions.
void Upgrade(SchemaFixture& fixture, char digit = '9') {
  fixture.configuration.executor_image = OtherImage(digit);
  fixture.Restart();
}

// Simulates an upgrade to a manager that cannot read the results of running Jobs.
void UpgradeProtocol(SchemaFixture& fixture) {
  ++fixture.configuration.runner_protocol_version;
  Upgrade(fixture);
}

bool IsWorkedOff(const SchemaFixture& fixture) {
  return !fixture.status().has_pending_binding_retirement();
}

const std::string& Epoch(const SchemaFixture& fixture) {
  return fixture.status().execution_binding().epoch();
}

const api::Job& JobOf(const SchemaFixture& fixture, const std::string& name) {
  return fixture.env.At<api::Job>(kNamespace, name);
}

// Runs until a Plan Job is recorded and running.
bool RunToRecordedPlan(SchemaFixture& fixture) {
  fixture.report = [](api::FramePayload& frame) {
    frame.set_resolved_digest(api::DigestOf("artifact"));
    frame.set_resolved_reference("registry.example/orders@" + frame.resolved_digest());
  };
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  return fixture.RunUntil([&] { return fixture.HasClaim("Plan"); }) &&
         fixture.PassUntil([&] { return !fixture.status().active_operation().job_uid().empty(); });
}

// Rules: notice-a-new-binding, record-the-first-binding.

TEST(RotationTest, AFreshSchemaGetsItsFirstBindingAndOwesNothing) {
  SchemaFixture fixture;
  fixture.EditStatus([](api::PtahSchemaStatus& status) { status.Clear(); });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("record-the-first-binding"));
  EXPECT_TRUE(api::IsEpoch(Epoch(fixture)));
  EXPECT_TRUE(IsWorkedOff(fixture));
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
}

TEST(RotationTest, AReleaseThatChangesOnlyTheManagerKeepsEpochPlanAndRun) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string epoch = Epoch(fixture);
  fixture.configuration.controller_revision = "r2";
  fixture.configuration.controller_image = OtherImage('8');
  fixture.Restart();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_TRUE(fixture.status().has_applied());
  EXPECT_EQ(Epoch(fixture), epoch);
}

TEST(RotationTest, AMalformedEpochIsReplaced) {
  SchemaFixture fixture("Always");
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_execution_binding()->set_epoch("old"); });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("rebind-the-schema"));
  EXPECT_TRUE(api::IsEpoch(Epoch(fixture)));
  EXPECT_EQ(fixture.status().pending_binding_retirement().retired_epoch(), "old");
}

// Rules: rebind-the-schema, sweep-the-retired-plan.

TEST(RotationTest, IdlePlanIsRetiredAndItsApprovalsMarkedStale) {
  SchemaFixture fixture;
  fixture.Approve();
  const std::string epoch = Epoch(fixture);
  const api::PlanRecord plan = fixture.status().plan();
  Upgrade(fixture);
  fixture.Pass();
  EXPECT_NE(Epoch(fixture), epoch);
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_FALSE(fixture.status().source().verified());
  EXPECT_EQ(fixture.status().phase(), api::phase::kPending);
  const api::PendingBindingRetirement& record = fixture.status().pending_binding_retirement();
  EXPECT_EQ(record.retired_epoch(), epoch);
  EXPECT_EQ(record.plan().uid(), plan.uid());
  EXPECT_FALSE(record.has_job());

  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("sweep-the-retired-plan"));
  EXPECT_TRUE(IsWorkedOff(fixture));
  EXPECT_TRUE(fixture.ApprovalIs(api::condition::kStale));
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
}

TEST(RotationTest, ReturningToTheSameComponentsRevivesNothing) {
  SchemaFixture fixture;
  fixture.Approve();
  const std::string image = fixture.configuration.executor_image;
  const std::string epoch = Epoch(fixture);
  Upgrade(fixture);
  ASSERT_TRUE(fixture.PassUntil([&] { return IsWorkedOff(fixture) && Epoch(fixture) != epoch; }));
  const std::string second = Epoch(fixture);
  fixture.configuration.executor_image = image;
  fixture.Pass();
  EXPECT_NE(Epoch(fixture), second);
  EXPECT_NE(Epoch(fixture), epoch);
  EXPECT_FALSE(fixture.status().has_plan());
}

TEST(RotationTest, UndispatchedApplyIsDroppedAndRealmReleased) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  }));
  Upgrade(fixture);
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().pending_binding_retirement().has_job());
  EXPECT_TRUE(fixture.status().pending_binding_retirement().has_plan());
  EXPECT_TRUE(fixture.RealmIsFree());
  ASSERT_TRUE(fixture.PassUntil([&] { return IsWorkedOff(fixture); }));
  EXPECT_TRUE(fixture.IsSettled());
}

TEST(RotationTest, ADispatchedClaimOfAnUnknownTypeBlocksTheRotation) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_active_operation()->set_type("Vacuum"); });
  Upgrade(fixture);
  fixture.env.ForgetWrites();
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_TRUE(fixture.env.writes().empty());
}

TEST(RotationTest, PlanFromAnOldBindingIsRetired) {
  SchemaFixture fixture;
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_plan()->set_execution_binding_id("v1-" + std::string(32, '7'));
  });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("rotate-with-the-plan"));
  EXPECT_TRUE(fixture.status().pending_binding_retirement().has_plan());
}

TEST(RotationTest, AnUndispatchedApplyWhosePlanIsNotInForceIsRetired) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_plan()->set_executor_image(OtherImage('7'));
  });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("retire-a-claim-of-another-plan"));
  EXPECT_FALSE(fixture.status().has_active_operation());
}

// Rules: finish-the-retired-job, a read-only claim.

TEST(RotationTest, ARunningReadingKeepsItsRealmUntilItsJobHasStopped) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string name = fixture.status().active_operation().job_name();
  Upgrade(fixture);
  fixture.Pass();
  ASSERT_TRUE(fixture.HasClaim("Plan"));
  EXPECT_EQ(fixture.status().pending_binding_retirement().job().name(), name);
  for (int pass = 0; pass < 3; ++pass) {
    fixture.env.ForgetWrites();
    EXPECT_EQ(fixture.Pass().requeue_after_ms, 5'000);
    EXPECT_EQ(fixture.env.writes().size(), 1u);  // The Lease is renewed.
  }
  EXPECT_TRUE(fixture.Followed("wait-for-the-retired-reading"));
  EXPECT_FALSE(fixture.RealmIsFree());

  fixture.RunJobs();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("clean-up-the-retired-reading"));
  EXPECT_EQ(JobOf(fixture, name).spec().ttl_seconds_after_finished(), 300);
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_TRUE(IsWorkedOff(fixture));
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_TRUE(fixture.IsSettled());
  EXPECT_FALSE(fixture.status().has_plan());
}

TEST(RotationTest, AReadingsPodThatOutlivesItsJobIsWaitedForUntilItsOwnDeadline) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string name = fixture.status().active_operation().job_name();
  fixture.RunJobs();
  const int64_t start_ms = fixture.env.wall_ms;
  fixture.EditPod(name, [&](api::Pod& pod) {
    pod.mutable_status()->set_phase(api::pod_phase::kRunning);
    pod.mutable_status()->set_start_time_ms(start_ms);
  });
  // The grace period, plus 30 seconds for status to propagate.
  const int64_t deadline_ms =
      start_ms + (JobOf(fixture, name).spec().active_deadline_seconds() + 60) * 1000;
  Upgrade(fixture);
  ASSERT_TRUE(fixture.PassUntil([&] { return !fixture.status().has_active_operation(); }));
  EXPECT_GE(fixture.env.wall_ms, deadline_ms);
  EXPECT_LE(fixture.env.wall_ms, deadline_ms + 5'000);
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(RotationTest, UndispatchedReadingIsDroppedImmediately) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Resolve"); }));
  Upgrade(fixture);
  ASSERT_TRUE(fixture.PassUntil([&] { return !fixture.status().has_active_operation(); }));
  EXPECT_TRUE(fixture.Followed("clear-the-retired-reading"));
  EXPECT_TRUE(IsWorkedOff(fixture));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kResolve), 0);
}

TEST(RotationTest, TheUidOfAReadingsJobIsAdoptedIntoClaimAndRecordTogether) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string uid = fixture.status().active_operation().job_uid();
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_active_operation()->clear_job_uid(); });
  Upgrade(fixture);
  fixture.Pass();
  EXPECT_TRUE(fixture.status().pending_binding_retirement().job().uid().empty());
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("find-the-retired-reading"));
  EXPECT_EQ(fixture.status().active_operation().job_uid(), uid);
  EXPECT_EQ(fixture.status().pending_binding_retirement().job().uid(), uid);
}

TEST(RotationTest, AForeignJobUnderTheNameIsNotWaitedForAndNotTouched) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string name = fixture.status().active_operation().job_name();
  fixture.env.Edit<api::Job>(kNamespace, name, [](api::Job& job) {
    job.mutable_metadata()->set_uid("uid-foreign");
    job.mutable_metadata()->mutable_owner_references(0)->set_uid("uid-other");
  });
  Upgrade(fixture);
  ASSERT_TRUE(fixture.PassUntil([&] { return !fixture.status().has_active_operation(); }));
  EXPECT_FALSE(JobOf(fixture, name).spec().has_ttl_seconds_after_finished());
}

TEST(RotationTest, AJobOfThisSchemaIsWaitedForWhetherOrNotItsEnvelopeIsProven) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string name = fixture.status().active_operation().job_name();
  fixture.env.Edit<api::Job>(kNamespace, name, [](api::Job& job) {
    (*job.mutable_metadata()->mutable_annotations())[api::annotation::kOperationId] = "other";
  });
  Upgrade(fixture);
  fixture.Pass();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("wait-for-the-retired-reading"));
  EXPECT_TRUE(fixture.HasClaim("Plan"));
  fixture.RunJobs();
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(JobOf(fixture, name).spec().has_ttl_seconds_after_finished());
}

TEST(RotationTest, NoSecondRotationWhileRetirementIsPending) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string first = Epoch(fixture);
  Upgrade(fixture);
  fixture.Pass();
  const std::string second = Epoch(fixture);
  Upgrade(fixture, '8');
  fixture.Pass();
  EXPECT_EQ(Epoch(fixture), second);
  EXPECT_EQ(fixture.status().pending_binding_retirement().retired_epoch(), first);
  fixture.RunJobs();
  ASSERT_TRUE(fixture.PassUntil([&] { return Epoch(fixture) != second; }));
  EXPECT_EQ(fixture.status().execution_binding().executor_image(), OtherImage('8'));
}

TEST(RotationTest, RetirementOfAnUnreferencedJobIsRemoved) {
  SchemaFixture fixture;
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    api::PendingBindingRetirement& record = *status.mutable_pending_binding_retirement();
    record.set_retired_epoch("v1-" + std::string(32, '7'));
    record.mutable_job()->set_operation("Plan");
    record.mutable_job()->set_name("gone");
  });
  fixture.Pass();
  EXPECT_TRUE(IsWorkedOff(fixture));
}

// Rules: record-the-run-and-rotate, finish-the-retired-job, an Apply.

// finish-a-run-before-the-upgrade.
TEST(RotationTest, ARunThatCanBeReadIsAccountedForBeforeTheEpochMoves) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string epoch = Epoch(fixture);
  const std::string claim = fixture.status().active_operation().id();
  Upgrade(fixture);
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("finish-a-run-before-the-upgrade"));
  EXPECT_EQ(fixture.status().active_operation().id(), claim);
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kApplySucceeded);
  ASSERT_TRUE(fixture.RunUntil([&] { return Epoch(fixture) != epoch; }));
}

TEST(RotationTest, ADispatchedApplyBecomesAProofInTheWriteThatMovesTheEpoch) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const api::ActiveOperation claim = fixture.status().active_operation();
  const std::string plan = fixture.status().plan().uid();
  UpgradeProtocol(fixture);
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("record-the-run-and-rotate"));
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  const api::PendingObservation& proof = fixture.status().pending_observation();
  EXPECT_EQ(proof.outcome(), api::proof_outcome::kOutcomeUnknown);
  EXPECT_EQ(proof.apply_job_uid(), claim.job_uid());
  EXPECT_GT(proof.observe_after_ms(), 0);
  const api::PendingBindingRetirement& record = fixture.status().pending_binding_retirement();
  EXPECT_EQ(record.retired_epoch(), claim.execution_binding_id());
  EXPECT_EQ(record.plan().uid(), plan);
  EXPECT_EQ(record.job().operation(), "Apply");
  EXPECT_EQ(record.job().uid(), claim.job_uid());

  fixture.Pass();
  EXPECT_TRUE(fixture.ApprovalIs(api::condition::kStale));
  EXPECT_FALSE(fixture.status().pending_binding_retirement().has_plan());
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("prove-during-a-retirement"));
  EXPECT_TRUE(fixture.Followed("renew-for-the-proof"));
  EXPECT_FALSE(IsWorkedOff(fixture));  // Its Job runs.

  fixture.RunJobs();
  fixture.Pass();
  EXPECT_EQ(JobOf(fixture, claim.job_name()).spec().ttl_seconds_after_finished(), 300);
  EXPECT_TRUE(IsWorkedOff(fixture));
  EXPECT_FALSE(fixture.RealmIsFree());

  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_TRUE(fixture.Followed("sweep-after-the-proof"));
  EXPECT_FALSE(fixture.status().has_applied());
  EXPECT_EQ(fixture.status().phase(), api::phase::kPending);
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kApply), 1);
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_EQ(fixture.failed_passes, 0);
}

TEST(RotationTest, AnApprovalAdmittedLateIsSweptWhenTheProofIsSettled) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const api::PlanRecord plan = fixture.status().plan();
  UpgradeProtocol(fixture);
  ASSERT_TRUE(fixture.RunUntil(
      [&] { return IsWorkedOff(fixture) && fixture.Followed("record-the-run-and-rotate"); }));
  fixture.EditStatus([&](api::PtahSchemaStatus& status) { *status.mutable_plan() = plan; });
  fixture.Approve();
  fixture.EditStatus([](api::PtahSchemaStatus& status) { status.clear_plan(); });
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_TRUE(fixture.ApprovalIs(api::condition::kStale));
}

TEST(RotationTest, ALateCreateOfARetiredApplyIsAdopted) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const api::ActiveOperation claim = fixture.status().active_operation();
  const api::Job job = JobOf(fixture, claim.job_name());
  fixture.env.Erase<api::Job>(kNamespace, claim.job_name());
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_active_operation()->clear_job_uid(); });
  UpgradeProtocol(fixture);
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.Followed("prove-during-a-retirement"); }));
  EXPECT_TRUE(fixture.status().pending_observation().apply_job_uid().empty());
  fixture.env.Put(job);
  fixture.Pass();
  EXPECT_EQ(fixture.status().pending_observation().apply_job_uid(), claim.job_uid());
  EXPECT_EQ(fixture.status().pending_binding_retirement().job().uid(), claim.job_uid());
  fixture.RunJobs();
  ASSERT_TRUE(fixture.PassUntil([&] { return IsWorkedOff(fixture); }));
  EXPECT_LT(fixture.env.wall_ms, fixture.status().pending_observation().observe_after_ms());
}

TEST(RotationTest, RetiredApplyWithoutJobIsClearedAtObserveAfter) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.env.Erase<api::Job>(kNamespace, fixture.status().active_operation().job_name());
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_active_operation()->clear_job_uid(); });
  UpgradeProtocol(fixture);
  ASSERT_TRUE(fixture.PassUntil(
      [&] { return IsWorkedOff(fixture) && fixture.Followed("record-the-run-and-rotate"); }));
  EXPECT_GE(fixture.env.wall_ms, fixture.status().pending_observation().observe_after_ms());
  EXPECT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(RotationTest, AnOpenProofStartsOverAndItsApplysJobIsLookedForOnce) {
  SchemaFixture fixture("Always");
  fixture.lose_apply_log = true;
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  Upgrade(fixture);
  fixture.Pass();
  EXPECT_EQ(fixture.status().pending_binding_retirement().job().operation(), "Apply");
  ASSERT_TRUE(fixture.RunUntil([&] { return IsWorkedOff(fixture); }));
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_FALSE(fixture.status().has_applied());
  EXPECT_EQ(fixture.status().phase(), api::phase::kPending);
}

TEST(RotationTest, AProofClaimIsKeptUntilItsJobStopsAndTheProofStaysOpen) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunUntil([&] {
    return fixture.HasClaim("Plan") && !fixture.status().active_operation().job_uid().empty();
  }));
  EXPECT_TRUE(fixture.status().pending_observation().plan_required());
  Upgrade(fixture);
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Plan"));
  EXPECT_FALSE(fixture.status().pending_observation().plan_required());
  EXPECT_EQ(fixture.status().pending_binding_retirement().job().operation(), "Plan");
  ASSERT_TRUE(fixture.RunUntil([&] { return IsWorkedOff(fixture); }));
  EXPECT_TRUE(fixture.status().has_pending_observation());
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_FALSE(fixture.RealmIsFree());
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  // The Apply's result was read under the old epoch. Convergence is still attributed to it, and the
  // readings then restart.
  EXPECT_TRUE(fixture.status().has_applied());
  EXPECT_EQ(fixture.status().phase(), api::phase::kPending);
}

TEST(RotationTest, DeletedSchemaCleansUpItsRetiredApply) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  UpgradeProtocol(fixture);
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.Followed("prove-during-a-retirement"); }));
  fixture.Delete();
  fixture.RunJobs();
  fixture.Pass();
  EXPECT_TRUE(IsWorkedOff(fixture));
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.schema().metadata().finalizers().empty(); }));
  EXPECT_TRUE(fixture.RealmIsFree());
}

// After a crash at any write, the cleanup completes with at most one Apply Job.
TEST(RotationTest, CompletesAfterAStopAtEveryDurableWrite) {
  for (const bool dispatched : {false, true}) {
    for (int boundary = 0;; ++boundary) {
      SCOPED_TRACE(boundary);
      SchemaFixture fixture;
      if (dispatched) {
        fixture.Approve();
        ASSERT_TRUE(fixture.RunToRecordedApply());
      } else {
        ASSERT_TRUE(RunToRecordedPlan(fixture));
      }
      Upgrade(fixture);
      fixture.env.ForgetWrites();
      bool stopped = false;
      fixture.env.refuse = [&](const api::Request&) {
        stopped = stopped || static_cast<int>(fixture.env.writes().size()) == boundary;
        return stopped ? absl::UnavailableError("the process is gone") : absl::OkStatus();
      };
      const auto done = [&] { return IsWorkedOff(fixture) && fixture.IsSettled(); };
      fixture.Pass();
      for (int pass = 0; pass < 60 && !stopped && !done(); ++pass) {
        fixture.RunJobs();
        fixture.Pass();
      }
      if (!stopped) break;
      fixture.env.refuse = nullptr;
      fixture.Restart();
      ASSERT_TRUE(fixture.RunUntil(
          [&] { return done() && fixture.Followed("sweep-the-retired-plan") == dispatched; }));
      EXPECT_LE(fixture.JobsMade(api::runner_operation::kApply), 1);
      EXPECT_TRUE(fixture.RealmIsFree());
    }
  }
}

TEST(RotationTest, AnyEvidenceAloneMakesTheFirstBindingARotation) {
  using Status = api::PtahSchemaStatus;
  void (*const kinds[])(Status&) = {
      [](Status& status) { status.mutable_active_operation()->set_type("Plan"); },
      [](Status& status) { status.mutable_pending_observation(); },
      [](Status& status) { status.mutable_plan(); },
      [](Status& status) { status.mutable_applied(); },
      [](Status& status) { status.set_observed_generation(1); },
      [](Status& status) { status.set_phase(api::phase::kPending); },
      [](Status& status) { status.add_conditions()->set_type(api::condition::kReady); },
      [](Status& status) { status.mutable_source(); },
      [](Status& status) { status.mutable_target(); }};
  int number = 0;
  for (const auto& leave : kinds) {
    SCOPED_TRACE(number++);
    SchemaFixture fixture;
    fixture.EditStatus([&](Status& status) {
      status.Clear();
      leave(status);
    });
    fixture.Pass();
    EXPECT_TRUE(fixture.Followed("rebind-the-schema"));
    EXPECT_FALSE(fixture.Followed("record-the-first-binding"));
  }
}

// clean-up-the-retired-reading: a TTL error must end the pass, because the Job is never revisited
// once its record is cleared.
TEST(RotationTest, AReadingsJobIsNotForgottenWithoutItsCleanupTtl) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string name = fixture.status().active_operation().job_name();
  Upgrade(fixture);
  fixture.Pass();
  fixture.RunJobs();
  fixture.env.refuse = [](const api::Request& request) {
    return request.key.kind == api::Kind::kJob ? absl::UnavailableError("later") : absl::OkStatus();
  };
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_TRUE(fixture.HasClaim("Plan"));
  fixture.env.refuse = nullptr;
  fixture.Pass();
  EXPECT_TRUE(IsWorkedOff(fixture));
  EXPECT_EQ(JobOf(fixture, name).spec().ttl_seconds_after_finished(), 300);
}

// wait-for-the-retired-reading, clear-the-retired-reading: a replacement Job does not belong to
// the claim.
TEST(RotationTest, DoesNotWaitForAReplacementJob) {
  SchemaFixture fixture;
  ASSERT_TRUE(RunToRecordedPlan(fixture));
  const std::string name = fixture.status().active_operation().job_name();
  fixture.env.Edit<api::Job>(kNamespace, name,
                             [](api::Job& job) { job.mutable_metadata()->set_uid("uid-copy"); });
  Upgrade(fixture);
  fixture.Pass();
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(JobOf(fixture, name).spec().has_ttl_seconds_after_finished());
}

}  // namespace
}  // namespace lifecycle::schema
