#include "lifecycle/migration/deletion.h"

#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lifecycle/admission/operator_admission.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/migration/status.h"
#include "lifecycle/migration/unresolved_copy.h"
#include "lifecycle/testing/migration_fixture.h"

namespace lifecycle::migration {
namespace {

class DeletionTest : public ::testing::Test {
 protected:
  DeletionTest() { fixture_.store.admission = &webhook_; }

  void Delete() {
    fixture_.EditMigration([](api::PtahMigration& migration) {
      migration.mutable_metadata()->set_deletion_timestamp_ms(1);
    });
  }
  bool HasFinalizer() const { return fixture_.migration().metadata().finalizers_size() > 0; }
  int Lost() const {
    int lost = 0;
    for (const std::string& reason : fixture_.store.events()) lost += reason == "UnresolvedRunLost";
    return lost;
  }
  const api::Lease& Lease() const {
    return static_cast<const api::Lease&>(
        *fixture_.store.List(api::Kind::kLease, "").front().object);
  }
  api::UnresolvedRun Record() const {
    api::UnresolvedRun record;
    record.set_outcome(api::run_outcome::kPartial);
    record.set_operation_id(TestDigest('e'));
    record.mutable_plan_ref()->set_name("plan");
    record.mutable_plan_ref()->set_uid("plan-uid");
    record.set_recorded_at_ms(5);
    return record;
  }

  admission::OperatorAdmission webhook_{api::DefaultConfiguration()};
  MigrationFixture fixture_{"Always"};
};

TEST_F(DeletionTest, ARunningApplyIsWaitedForWithItsRealmRenewed) {
  fixture_.PassUntilRecorded();
  Delete();
  const int64_t renewed_before_ms = Lease().spec().renew_time_ms();
  fixture_.store.Advance(60'000);
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, fixture_.timing.supervision_poll_ms);
  EXPECT_TRUE(fixture_.status().has_active_operation());
  EXPECT_TRUE(HasFinalizer());
  EXPECT_GT(Lease().spec().renew_time_ms(), renewed_before_ms);
  EXPECT_EQ(fixture_.store.journal().back(), "take-the-claims-realm");
}

TEST_F(DeletionTest, EndedApplyIsRecordedAndReportedBeforeDeletion) {
  fixture_.PassUntilRecorded();
  fixture_.EndJobWithFrame(fixture_.RunFrame("applied", {3, 4}));
  Delete();
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 1'000);
  // The result is not read during deletion, so the run is unresolved.
  EXPECT_EQ(fixture_.status().unresolved_run().outcome(), api::run_outcome::kUnknown);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_FALSE(fixture_.status().has_pending_lock_release());
  EXPECT_EQ(Lease().spec().holder_identity(), "");
  EXPECT_TRUE(HasFinalizer());
  EXPECT_EQ(Lost(), 0);

  const api::PassResult last = fixture_.Pass();
  EXPECT_TRUE(last.status.ok());
  EXPECT_FALSE(last.requeue_after_ms.has_value());
  EXPECT_FALSE(HasFinalizer());
  EXPECT_EQ(Lost(), 1);
}

TEST_F(DeletionTest, AMissingJobIsWaitedForAsLongAsItsPodRuns) {
  fixture_.PassUntilRecorded();
  const std::string name = fixture_.claim().job_name();
  fixture_.EndJob(false, "");
  api::Pod pod = fixture_.store.At<api::Pod>("app", name + "-0");
  pod.mutable_status()->set_phase(api::pod_phase::kRunning);
  fixture_.store.Put(pod);
  fixture_.store.Remove({api::Kind::kJob, "app", name});
  Delete();
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, fixture_.timing.supervision_poll_ms);
  EXPECT_TRUE(fixture_.status().has_active_operation());

  pod.mutable_status()->set_phase(api::pod_phase::kFailed);
  fixture_.store.Put(pod);
  // Without the Job, other Pods cannot be ruled out.
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, fixture_.timing.supervision_poll_ms);
  fixture_.store.Advance(fixture_.claim().execution_not_after_ms() +
                         1000 * fixture_.claim().termination_grace_period_seconds() -
                         fixture_.store.wall_ms);
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 1'000);
  EXPECT_TRUE(fixture_.status().has_unresolved_run());
}

TEST_F(DeletionTest, AnApplyThatDispatchedNothingIsDiscardedWithItsRealm) {
  while (fixture_.status().phase() != api::phase::kApplying ||
         fixture_.store.List(api::Kind::kLease, "").empty()) {
    fixture_.Pass();
  }
  ASSERT_FALSE(fixture_.claim().dispatch_started());
  Delete();
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 0);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_FALSE(fixture_.status().has_unresolved_run());
  EXPECT_EQ(Lease().spec().holder_identity(), "");
  fixture_.Pass();
  EXPECT_FALSE(HasFinalizer());
  EXPECT_EQ(Lost(), 0);
}

TEST_F(DeletionTest, MarkedApplyWithoutAJobLeavesARecord) {
  fixture_.PassUntilRecorded();
  const std::string name = fixture_.claim().job_name();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  fixture_.store.Remove({api::Kind::kJob, "app", name});
  Delete();
  // A create whose response was lost may still be stored, so only the run's deadline ends the wait.
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, fixture_.timing.supervision_poll_ms);
  EXPECT_FALSE(fixture_.status().has_unresolved_run());
  fixture_.store.Advance(fixture_.claim().execution_not_after_ms() +
                         1000 * fixture_.claim().termination_grace_period_seconds() -
                         fixture_.store.wall_ms);
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 1'000);
  EXPECT_TRUE(fixture_.status().has_unresolved_run());
  EXPECT_EQ(fixture_.status().unresolved_run().job_name(), "");
}

TEST_F(DeletionTest, AReadOnlyClaimIsDroppedAndReleasesNothing) {
  fixture_.PassUntilRecorded();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->set_type("History");
  });
  Delete();
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 0);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_FALSE(fixture_.status().has_pending_lock_release());
  EXPECT_FALSE(fixture_.status().has_unresolved_run());
}

TEST_F(DeletionTest, ADispatchedClaimOfAnUnknownTypeBlocksDeletion) {
  fixture_.PassUntilRecorded();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->set_type("Repair");
  });
  Delete();
  EXPECT_FALSE(fixture_.Pass().status.ok());
  EXPECT_TRUE(fixture_.status().has_active_operation());
  EXPECT_TRUE(HasFinalizer());
  EXPECT_THAT(fixture_.store.events(), ::testing::Contains(api::event::kUnknownOperation));
}

// wait-for-an-unresolved-runs-executor.
TEST_F(DeletionTest, AnUnresolvedRunHoldsTheFinalizerUntilItsDeadline) {
  for (const bool status_is_lost : {false, true}) {
    SCOPED_TRACE(status_is_lost);
    MigrationFixture fixture("Always");
    fixture.PassUntilRecorded();
    const int64_t deadline_ms = fixture.claim().execution_not_after_ms() +
                                1000 * fixture.claim().termination_grace_period_seconds();
    fixture.configuration.runner_protocol_version += 1;
    fixture.Pass();
    ASSERT_EQ(fixture.status().unresolved_run().may_write_until_ms(), deadline_ms);
    fixture.EditMigration([&](api::PtahMigration& migration) {
      migration.mutable_metadata()->set_deletion_timestamp_ms(1);
      if (status_is_lost) migration.clear_status();
    });

    fixture.store.wall_ms = deadline_ms - 1;
    EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.supervision_poll_ms);
    EXPECT_EQ(fixture.migration().metadata().finalizers_size(), 1);
    EXPECT_TRUE(ShowsDelayedDeletion(fixture.status()));

    fixture.store.wall_ms = deadline_ms;
    fixture.Pass();
    EXPECT_EQ(fixture.migration().metadata().finalizers_size(), 0);
  }
}

TEST_F(DeletionTest, AnUnresolvedRunWhoseExecutorEndedDoesNotWaitForItsDeadline) {
  fixture_.PassUntilRecorded();
  fixture_.EndJobWithFrame(fixture_.RunFrame("applied", {3, 4}));
  api::UnresolvedRun record = Record();
  record.set_job_name(fixture_.claim().job_name());
  record.set_job_uid(fixture_.claim().job_uid());
  record.set_may_write_until_ms(fixture_.claim().execution_not_after_ms());
  fixture_.EditMigration([&](api::PtahMigration& migration) {
    migration.mutable_status()->clear_active_operation();
    *migration.mutable_status()->mutable_unresolved_run() = record;
  });
  Delete();
  fixture_.Pass();
  EXPECT_FALSE(HasFinalizer());
  EXPECT_EQ(Lost(), 1);
}

TEST_F(DeletionTest, AnUnresolvedRunKeepsTheFinalizerUntilItsLossIsAnnounced) {
  fixture_.EditMigration([&](api::PtahMigration& migration) {
    *migration.mutable_status()->mutable_unresolved_run() = Record();
    (*migration.mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] =
        WriteCopy(Record());
    migration.mutable_metadata()->add_finalizers(api::kMigrationFinalizer);
  });
  for (int pass = 0; pass < 3; ++pass) fixture_.Pass();
  EXPECT_TRUE(HasFinalizer());
  EXPECT_EQ(Lost(), 0);
  Delete();
  fixture_.Pass();
  EXPECT_EQ(Lost(), 1);
  EXPECT_FALSE(HasFinalizer());
}

TEST_F(DeletionTest, AReleaseThatIsOwedKeepsTheFinalizer) {
  fixture_.PassUntilRecorded();
  fixture_.EndJobWithFrame(fixture_.RunFrame("applied", {3, 4}));
  Delete();
  fixture_.store.refuse = [](const api::Request& request) {
    if (request.key.kind != api::Kind::kLease) return absl::OkStatus();
    return api::ToStatus({500, api::kInternalError, "not now"});
  };
  fixture_.Pass();
  ASSERT_TRUE(fixture_.status().has_pending_lock_release());
  EXPECT_FALSE(fixture_.Pass().status.ok());
  EXPECT_TRUE(HasFinalizer());
  fixture_.store.refuse = nullptr;
  fixture_.Pass();
  EXPECT_FALSE(fixture_.status().has_pending_lock_release());
  fixture_.Pass();
  EXPECT_FALSE(HasFinalizer());
}

TEST_F(DeletionTest, ARunThatOnlyItsCopyStillHoldsIsAnnounced) {
  for (const bool readable : {true, false}) {
    MigrationFixture fixture("Never");
    const std::string copy = readable ? WriteCopy(Record()) : "{\"of\": \"a newer manager\"}";
    fixture.EditMigration([&](api::PtahMigration& migration) {
      api::ObjectMeta& metadata = *migration.mutable_metadata();
      metadata.set_deletion_timestamp_ms(1);
      metadata.add_finalizers(api::kMigrationFinalizer);
      (*metadata.mutable_annotations())[api::annotation::kUnresolvedRun] = copy;
    });
    fixture.Pass();
    EXPECT_EQ(fixture.migration().metadata().finalizers_size(), 0);
    ASSERT_EQ(fixture.store.events().size(), 1u);
    EXPECT_EQ(fixture.store.events().front(), "UnresolvedRunLost");
  }
}

TEST_F(DeletionTest, ACopyOfASettledRunIsNoLoss) {
  Delete();
  fixture_.EditMigration([&](api::PtahMigration& migration) {
    migration.mutable_metadata()->add_finalizers(api::kMigrationFinalizer);
    (*migration.mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] =
        WriteCopy(Record());
    migration.mutable_status()->mutable_resolved_run()->set_operation_id(TestDigest('e'));
  });
  fixture_.Pass();
  EXPECT_FALSE(HasFinalizer());
  EXPECT_EQ(Lost(), 0);
}

// record-a-deleted-migrations-run: an existing Job counts as a run even without a dispatch mark.
TEST_F(DeletionTest, JobUnderAnUnmarkedClaimLeavesARecord) {
  fixture_.PassUntilRecorded();
  fixture_.EndJobWithFrame(fixture_.RunFrame("applied", {3, 4}));
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_dispatch_started();
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  Delete();
  fixture_.Pass();
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_TRUE(fixture_.status().has_unresolved_run());
}

// loss-is-announced: if the claim recorded no Job, the record names the Job that was found.
TEST_F(DeletionTest, TheRecordNamesAJobThatItsClaimHadNotRecorded) {
  fixture_.PassUntilRecorded();
  const std::string uid = fixture_.claim().job_uid();
  fixture_.EndJobWithFrame(fixture_.RunFrame("applied", {3, 4}));
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  Delete();
  fixture_.Pass();
  EXPECT_EQ(fixture_.status().unresolved_run().job_uid(), uid);
}

}  // namespace
}  // namespace lifecycle::migration
