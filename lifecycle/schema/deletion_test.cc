// Tests deleting a schema at each stage of a claim.

#include <gtest/gtest.h>

#include "lifecycle/api/names.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::schema {
namespace {

// MemoryEnv does not remove an object when its last finalizer is removed.
bool MayGo(const SchemaFixture& fixture) {
  return fixture.schema().metadata().finalizers().empty();
}

TEST(DeletionTest, SchemaWithoutFinalizerIsNotModified) {
  SchemaFixture fixture("Always");
  fixture.Delete();
  const api::PassResult result = fixture.Pass();
  EXPECT_FALSE(result.requeue_after_ms.has_value());
  EXPECT_TRUE(fixture.env.writes().empty());
}

TEST(DeletionTest, UndispatchedClaimIsDiscardedAndRealmReleased) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  }));
  fixture.Delete();
  ASSERT_TRUE(fixture.PassUntil([&] { return MayGo(fixture); }));
  EXPECT_TRUE(fixture.Followed("drop-a-deleted-schemas-claim"));
  EXPECT_TRUE(fixture.Followed("finish-deleting-a-schema"));
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_EQ(fixture.failed_passes, 0);
}

TEST(DeletionTest, AReadingThatHoldsNoRealmIsNotWaitedFor) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Resolve") && !fixture.status().active_operation().job_uid().empty();
  }));
  fixture.Delete();
  fixture.Pass();
  fixture.Pass();
  EXPECT_TRUE(MayGo(fixture));
}

TEST(DeletionTest, ARunningApplyIsWaitedForUnderItsLeaseAndLeavesItsRecord) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.Delete();
  fixture.env.ForgetWrites();
  const api::PassResult result = fixture.Pass();
  EXPECT_EQ(result.requeue_after_ms, 5'000);
  EXPECT_TRUE(fixture.Followed("wait-for-a-deleted-schemas-job"));
  EXPECT_EQ(fixture.env.writes().size(), 1u);  // The Lease is renewed.
  EXPECT_TRUE(fixture.HasClaim("Apply"));

  fixture.RunJobs();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("record-a-deleted-schemas-run"));
  ASSERT_TRUE(fixture.status().has_pending_observation());
  EXPECT_FALSE(MayGo(fixture));
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  // The only Pod is trusted and has terminated, so observeAfter is not needed.
  EXPECT_EQ(fixture.status().pending_observation().observe_after_ms(), 0);
  EXPECT_FALSE(fixture.RealmIsFree());

  ASSERT_TRUE(fixture.PassUntil([&] { return MayGo(fixture); }));
  EXPECT_TRUE(fixture.Followed("abandon-the-proof"));
  EXPECT_FALSE(fixture.status().has_pending_observation());
  EXPECT_FALSE(fixture.status().has_applied());
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kObserve), 0);
  EXPECT_EQ(fixture.failed_passes, 0);
}

TEST(DeletionTest, MarkedApplyWithoutJobBlocksDeletionUntilObserveAfter) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  }));
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_dispatch_started(true);
  });
  const int64_t horizon_ms = fixture.status().active_operation().execution_not_after_ms() + 30'000;
  fixture.Delete();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("delete-without-the-job"));
  ASSERT_TRUE(fixture.status().has_pending_observation());
  EXPECT_EQ(fixture.status().pending_observation().observe_after_ms(), horizon_ms);
  ASSERT_TRUE(fixture.PassUntil([&] { return MayGo(fixture); }));
  EXPECT_GE(fixture.env.wall_ms, horizon_ms);
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(DeletionTest, NothingIsRecordedOfALostApplyWhileAnotherHoldsTheRealm) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.RivalTakesRealm();
  fixture.env.Erase<api::Job>(kNamespace, fixture.status().active_operation().job_name());
  fixture.Delete();
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Apply"));
}

TEST(DeletionTest, PodThatMayStillRunBlocksDeletion) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string job = fixture.status().active_operation().job_name();
  fixture.RunJobs();
  fixture.EditPod(job, [](api::Pod& pod) {
    pod.mutable_status()->set_phase(api::pod_phase::kRunning);
    pod.mutable_status()->clear_container_statuses();
  });
  fixture.Delete();
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_pending_observation());
  fixture.env.wall_ms = fixture.status().pending_observation().observe_after_ms() + 1;
  for (int pass = 0; pass < 3; ++pass) EXPECT_EQ(fixture.Pass().requeue_after_ms, 5'000);
  EXPECT_FALSE(MayGo(fixture));
  fixture.EditPod(job,
                  [](api::Pod& pod) { pod.mutable_status()->set_phase(api::pod_phase::kFailed); });
  ASSERT_TRUE(fixture.PassUntil([&] { return MayGo(fixture); }));
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(DeletionTest, AClaimThatLostItsRealmIsSettledFirst) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_lease_continuity_lost(true);
  });
  fixture.Delete();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("delete-after-a-lost-lease"));
  EXPECT_TRUE(fixture.status().has_pending_observation());
}

TEST(DeletionTest, ProofClaimIsDroppedBeforeProofIsAbandoned) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.HasClaim("Observe"); }));
  ASSERT_TRUE(
      fixture.PassUntil([&] { return !fixture.status().active_operation().job_uid().empty(); }));
  fixture.Delete();
  fixture.Pass();
  ASSERT_TRUE(fixture.RunUntil([&] { return MayGo(fixture); }));
  EXPECT_TRUE(fixture.Followed("wait-for-a-deleted-schemas-job"));
  EXPECT_TRUE(fixture.Followed("drop-a-deleted-schemas-claim"));
  EXPECT_TRUE(fixture.Followed("abandon-the-proof"));
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_FALSE(fixture.status().has_applied());
}

TEST(DeletionTest, ADispatchedClaimOfAnUnknownTypeKeepsTheSchema) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_active_operation()->set_type("Vacuum"); });
  fixture.Delete();
  fixture.env.ForgetWrites();
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_TRUE(fixture.env.writes().empty());
  EXPECT_FALSE(MayGo(fixture));
}

// After a crash at any write, deletion still completes and the realm is released.
TEST(DeletionTest, EndsAfterAStopAtEveryDurableWrite) {
  for (int boundary = 0;; ++boundary) {
    SCOPED_TRACE(boundary);
    SchemaFixture fixture("Always");
    ASSERT_TRUE(fixture.RunToRecordedApply());
    fixture.Delete();
    fixture.RunJobs();
    fixture.env.ForgetWrites();
    bool stopped = false;
    fixture.env.refuse = [&](const api::Request&) {
      stopped = stopped || static_cast<int>(fixture.env.writes().size()) == boundary;
      return stopped ? absl::UnavailableError("the process is gone") : absl::OkStatus();
    };
    for (int pass = 0; pass < 20 && !stopped && !MayGo(fixture); ++pass) fixture.Pass();
    if (!stopped) break;
    fixture.env.refuse = nullptr;
    fixture.Restart();
    ASSERT_TRUE(fixture.PassUntil([&] { return MayGo(fixture); }));
    EXPECT_TRUE(fixture.IsSettled());
    EXPECT_TRUE(fixture.RealmIsFree());
  }
}

// account-for-a-lost-lease: a Job that is deleted with its schema gets no TTL.
TEST(DeletionTest, ApplyThatLostItsRealmGetsNoTtlDuringDeletion) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string job = fixture.status().active_operation().job_name();
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_lease_continuity_lost(true);
  });
  fixture.Delete();
  fixture.Pass();
  EXPECT_TRUE(fixture.status().has_pending_observation());
  EXPECT_FALSE(fixture.env.At<api::Job>(kNamespace, job).spec().has_ttl_seconds_after_finished());
}

// delete-without-the-job: a Job that replaced the Apply's own is not waited for.
TEST(DeletionTest, AnApplyWhoseJobWasReplacedLeavesItsRecordAtOnce) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string name = fixture.status().active_operation().job_name();
  fixture.env.Edit<api::Job>(kNamespace, name,
                             [](api::Job& job) { job.mutable_metadata()->set_uid("uid-copy"); });
  fixture.Delete();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("delete-without-the-job"));
  EXPECT_TRUE(fixture.status().has_pending_observation());
}

}  // namespace
}  // namespace lifecycle::schema
