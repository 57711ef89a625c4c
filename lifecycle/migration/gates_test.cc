#include "lifecycle/migration/gates.h"

#include <algorithm>
#include <string>

#include "gtest/gtest.h"
#include "lifecycle/admission/operator_admission.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/realm.pb.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/testing/migration_fixture.h"

namespace lifecycle::migration {
namespace {

class MigrationGatesTest : public ::testing::Test {
 protected:
  MigrationGatesTest() { fixture_.store.admission = &webhook_; }

  // Edits the spec and increments the generation.
  template <class Edit>
  void EditSpec(Edit edit) {
    fixture_.EditMigration([&](api::PtahMigration& migration) {
      edit(*migration.mutable_spec());
      migration.mutable_metadata()->set_generation(migration.metadata().generation() + 1);
    });
  }
  void Suspend(bool suspend) {
    EditSpec([&](api::PtahMigrationSpec& spec) { spec.set_suspend(suspend); });
  }
  bool Journaled(const std::string& rule) const {
    const auto& journal = fixture_.store.journal();
    return std::count(journal.begin(), journal.end(), rule) > 0;
  }
  std::string BlockedReason() const {
    for (const api::Condition& condition : fixture_.status().conditions()) {
      if (condition.type() == api::condition::kBlocked && condition.status() == "True") {
        return condition.reason();
      }
    }
    return "";
  }
  // A pass writes nothing if nothing changed.
  void ExpectNothingToWrite() {
    const size_t writes = fixture_.store.changes().size();
    fixture_.Pass();
    EXPECT_EQ(fixture_.store.changes().size(), writes);
  }
  void PutOtherClaimant(bool suspended) {
    api::PtahSchema schema;
    schema.mutable_metadata()->set_namespace_("app");
    schema.mutable_metadata()->set_name("s");
    schema.mutable_metadata()->set_uid("s-uid");
    *schema.mutable_spec()->mutable_target() = fixture_.migration().spec().target();
    schema.mutable_spec()->set_suspend(suspended);
    fixture_.store.Put(schema);
  }

  // The migration names a PtahRealm that lists another namespace only.
  void NameARealmThatDoesNotGrant() {
    api::PtahRealm realm;
    realm.mutable_metadata()->set_name("main");
    realm.mutable_spec()->set_engine(fixture_.migration().spec().target().engine());
    realm.mutable_spec()->add_namespaces("elsewhere");
    fixture_.store.Put(realm);
    EditSpec([](api::PtahMigrationSpec& spec) {
      spec.mutable_target()->clear_coordination_key();
      spec.mutable_target()->mutable_realm_ref()->set_name("main");
    });
  }

  admission::OperatorAdmission webhook_{api::DefaultConfiguration()};
  MigrationFixture fixture_{"Always"};
};

TEST_F(MigrationGatesTest, ASuspendedMigrationClaimsNothingUntilItIsResumed) {
  Suspend(true);
  const api::PassResult result = fixture_.Pass();
  EXPECT_FALSE(result.requeue_after_ms.has_value());
  EXPECT_EQ(fixture_.status().phase(), api::phase::kSuspended);
  EXPECT_EQ(fixture_.status().observed_generation(), 2);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  ExpectNothingToWrite();

  Suspend(false);
  fixture_.Pass();
  EXPECT_EQ(fixture_.claim().type(), api::operation::kResolve);
}

TEST_F(MigrationGatesTest, AnUndispatchedClaimIsDiscardedUnderSuspension) {
  fixture_.Pass();
  ASSERT_EQ(fixture_.claim().type(), api::operation::kApply);
  Suspend(true);
  fixture_.Pass();
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_TRUE(Journaled("suspend-a-migration"));
  fixture_.Pass();
  EXPECT_EQ(fixture_.status().phase(), api::phase::kSuspended);
  EXPECT_EQ(fixture_.migration().metadata().finalizers_size(), 0);
}

TEST_F(MigrationGatesTest, ADispatchedReadingIsDiscardedUnderSuspensionAndItsJobLeftAlone) {
  EditSpec([](api::PtahMigrationSpec& spec) { spec.set_interval_seconds(60); });
  fixture_.PassUntilClaimed(api::operation::kResolve);
  fixture_.PassUntilRecorded();
  const std::string job = fixture_.claim().job_name();
  Suspend(true);
  fixture_.Pass();
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_TRUE(Journaled("drop-a-suspended-reading"));
  EXPECT_FALSE(fixture_.store.At<api::Job>("app", job).spec().has_ttl_seconds_after_finished());
}

TEST_F(MigrationGatesTest, ADispatchedApplyIsWatchedToItsEndUnderSuspensionAndItsResultIsNotRead) {
  fixture_.PassUntilRecorded();
  Suspend(true);
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, fixture_.timing.supervision_poll_ms);
  EXPECT_TRUE(fixture_.status().has_active_operation());
  EXPECT_TRUE(Journaled("keep-a-suspended-run"));

  fixture_.EndJobWithFrame(fixture_.RunFrame("applied", {3, 4}));
  fixture_.Pass();
  EXPECT_EQ(fixture_.status().unresolved_run().outcome(), api::run_outcome::kUnknown);
  EXPECT_TRUE(Journaled("leave-a-suspended-run-unread"));
  EXPECT_FALSE(Journaled("leave-an-edited-run-unread"));

  // The record waits: no reading is taken before resumption, and the reading after it settles.
  fixture_.Pass();
  EXPECT_EQ(fixture_.status().phase(), api::phase::kSuspended);
  fixture_.store.Advance(86'400'000);
  ExpectNothingToWrite();
  EXPECT_TRUE(fixture_.status().has_unresolved_run());
  Suspend(false);
  fixture_.RunReadings({});
  EXPECT_FALSE(fixture_.status().has_unresolved_run());
}

TEST_F(MigrationGatesTest, AnUnsupportedEngineBlocksUntilTheSpecChanges) {
  fixture_.EditMigration([](api::PtahMigration& migration) {
    dispatch::SetCondition({.type = api::condition::kReady, .status = true, .reason = "InSync"},
                           *migration.mutable_status()->mutable_conditions());
  });
  EditSpec([](api::PtahMigrationSpec& spec) { spec.mutable_target()->set_engine("sqlite"); });
  const api::PassResult result = fixture_.Pass();
  EXPECT_FALSE(result.requeue_after_ms.has_value());
  EXPECT_EQ(BlockedReason(), api::reason::kUnsupportedEngine);
  EXPECT_FALSE(dispatch::IsTrue(fixture_.status().conditions(), api::condition::kReady));
  EXPECT_FALSE(fixture_.status().has_active_operation());
  ExpectNothingToWrite();
  EditSpec([](api::PtahMigrationSpec& spec) { spec.mutable_target()->set_engine("mariadb"); });
  fixture_.Pass();
  EXPECT_EQ(fixture_.claim().type(), api::operation::kResolve);
}

TEST_F(MigrationGatesTest, ASecondClaimantOfTheRealmBlocksAndIsWrittenOnce) {
  PutOtherClaimant(/*suspended=*/false);
  const api::PassResult result = fixture_.Pass();
  EXPECT_EQ(BlockedReason(), api::reason::kRealmConflict);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_TRUE(fixture_.store.List(api::Kind::kJob, "").empty());
  // The existing deadline is a full interval away, too late to notice that the conflict has ended.
  EXPECT_EQ(result.requeue_after_ms, 60'000);
  ExpectNothingToWrite();
  fixture_.store.Advance(60'000);
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 60'000);
}

TEST_F(MigrationGatesTest, ARealmThatDoesNotAdmitTheNamespaceIsRefusedWithoutAJob) {
  NameARealmThatDoesNotGrant();
  fixture_.Pass();
  EXPECT_EQ(BlockedReason(), api::reason::kRealmNotAuthorized);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_TRUE(fixture_.store.List(api::Kind::kJob, "").empty());
}

TEST_F(MigrationGatesTest, AGrantLiftsTheRefusalAtItsDeadlineAndNotBefore) {
  NameARealmThatDoesNotGrant();
  fixture_.Pass();
  const int64_t due_ms = fixture_.status().next_reconciliation_time_ms();
  fixture_.store.Edit<api::PtahRealm>(
      "", "main", [](api::PtahRealm& realm) { realm.mutable_spec()->add_namespaces("app"); });
  // The pass triggered by the grant, and a later one.
  for (const int64_t early_ms : {int64_t{30'000}, int64_t{1}}) {
    fixture_.store.wall_ms = due_ms - early_ms;
    EXPECT_EQ(fixture_.Pass().requeue_after_ms, early_ms);
    EXPECT_FALSE(fixture_.status().has_active_operation());
    EXPECT_EQ(fixture_.status().phase(), api::phase::kBlocked);
  }
  fixture_.store.wall_ms = due_ms;
  fixture_.Pass();
  EXPECT_EQ(fixture_.claim().type(), api::operation::kResolve);
}

TEST_F(MigrationGatesTest, SuspendedClaimantIsNotCounted) {
  PutOtherClaimant(/*suspended=*/true);
  fixture_.Pass();
  EXPECT_EQ(fixture_.claim().type(), api::operation::kApply);
  EXPECT_TRUE(Journaled("leave-the-census-when-suspended"));
}

TEST_F(MigrationGatesTest, CensusDoesNotApplyToAnExistingClaim) {
  fixture_.Pass();
  ASSERT_EQ(fixture_.claim().type(), api::operation::kApply);
  PutOtherClaimant(/*suspended=*/false);
  fixture_.PassUntilRecorded();
  EXPECT_TRUE(fixture_.claim().dispatch_started());
}

TEST_F(MigrationGatesTest, StateOfANewerManagerIsNotTouched) {
  fixture_.PassUntilRecorded();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_execution_binding()->set_controller_state_version(2);
    migration.mutable_status()->mutable_pending_lock_release()->set_lease_epoch("v1-x");
    migration.mutable_metadata()->set_deletion_timestamp_ms(1);
  });
  const size_t writes = fixture_.store.changes().size();
  EXPECT_FALSE(fixture_.Pass().status.ok());
  EXPECT_EQ(fixture_.store.changes().size(), writes);
  EXPECT_TRUE(Journaled("refuse-newer-state"));
}

// A newer manager takes over between the finalizer's write and the read that follows it.
TEST_F(MigrationGatesTest, TheFreshReadIsFencedToo) {
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_metadata()->add_finalizers(api::kMigrationFinalizer);
  });
  size_t writes = 0;
  fixture_.store.after_write = [&](const api::Request&) {
    fixture_.EditMigration([](api::PtahMigration& migration) {
      migration.mutable_status()->mutable_execution_binding()->set_controller_state_version(2);
    });
    writes = fixture_.store.changes().size();
  };
  EXPECT_FALSE(fixture_.Pass().status.ok());
  EXPECT_TRUE(Journaled("drop-a-spare-finalizer"));
  EXPECT_EQ(fixture_.store.changes().size(), writes);
}

TEST_F(MigrationGatesTest, AClaimOfAnUnknownTypeIsLeftAloneWithAnError) {
  fixture_.PassUntilRecorded();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->set_type("Repair");
  });
  const size_t writes = fixture_.store.changes().size();
  EXPECT_FALSE(fixture_.Pass().status.ok());
  EXPECT_EQ(fixture_.store.changes().size(), writes);
  EXPECT_TRUE(Journaled("leave-unknown-operations-alone"));
}

// store-the-snapshot. The claim is discarded, and a new one is written once the ServiceAccount
// exists.
TEST_F(MigrationGatesTest, ClaimWithoutItsServiceAccountIsDiscardedAsFailed) {
  const auto account = fixture_.store.At<api::ServiceAccount>("app", api::kDefaultServiceAccount);
  fixture_.store.Erase<api::ServiceAccount>("app", api::kDefaultServiceAccount);
  fixture_.PassUntilClaimed(api::operation::kApply);
  while (fixture_.status().has_active_operation()) ASSERT_TRUE(fixture_.Pass().status.ok());
  EXPECT_TRUE(Journaled("refuse-without-a-snapshot"));
  EXPECT_EQ(fixture_.status().phase(), api::phase::kFailed);
  EXPECT_TRUE(fixture_.store.List(api::Kind::kJob, "").empty());
  fixture_.store.Put(account);
  fixture_.store.wall_ms = fixture_.status().next_reconciliation_time_ms();
  fixture_.PassUntilRecorded();
}

// wait-for-a-running-job, follow-the-job-to-its-end.
TEST_F(MigrationGatesTest, MismatchedPodIsReportedAndClaimRemains) {
  fixture_.PassUntilRecorded();
  fixture_.EndJob(true, "");
  const std::string pod_name = fixture_.claim().job_name() + "-0";
  api::Job running = fixture_.job();
  running.clear_status();
  fixture_.store.Put(running);
  api::Pod pod = fixture_.store.At<api::Pod>("app", pod_name);
  const api::Pod accepted = pod;
  pod.mutable_metadata()->clear_annotations();
  fixture_.store.Put(pod);
  const auto shown = [&] {
    for (const api::Condition& condition : fixture_.status().conditions()) {
      if (condition.reason() == "PodRefused") return condition.status() == "True";
    }
    return false;
  };

  EXPECT_EQ(fixture_.Pass().requeue_after_ms, fixture_.timing.supervision_poll_ms);
  EXPECT_TRUE(shown());
  EXPECT_EQ(fixture_.claim().type(), api::operation::kApply);

  fixture_.store.Put(accepted);
  fixture_.Pass();
  EXPECT_FALSE(shown());
}

}  // namespace
}  // namespace lifecycle::migration
