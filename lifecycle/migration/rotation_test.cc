#include "lifecycle/migration/rotation.h"

#include <algorithm>
#include <string>

#include "gtest/gtest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/testing/migration_fixture.h"

namespace lifecycle::migration {
namespace {

class MigrationRotationTest : public ::testing::Test {
 protected:
  const std::string& Epoch() const { return fixture_.status().execution_binding().epoch(); }
  // Simulates an upgrade to a different executor image.
  void Upgrade() { fixture_.configuration.executor_image = OtherImage(); }
  // Simulates an upgrade to a manager that cannot read the results of running Jobs.
  void UpgradeProtocol() {
    ++fixture_.configuration.runner_protocol_version;
    Upgrade();
  }
  static std::string OtherImage() { return "registry.example/executor@" + TestDigest('7'); }
  static bool Has(const api::DecisionStatus& status, const char* type) {
    for (const api::Condition& condition : status.conditions()) {
      if (condition.type() == type) return condition.status() == "True";
    }
    return false;
  }
  int StatusWritesSince(size_t before) const {
    int found = 0;
    for (size_t i = before; i < fixture_.store.changes().size(); ++i) {
      found += fixture_.store.changes()[i].find("patch status migration/m") != std::string::npos;
    }
    return found;
  }

  MigrationFixture fixture_{"OnApproval"};
};

TEST_F(MigrationRotationTest, ManagerIdentityChangeDoesNotRotate) {
  const std::string epoch = Epoch();
  fixture_.configuration.controller_image = OtherImage();
  fixture_.configuration.controller_revision = "next";
  fixture_.configuration.runner_image = OtherImage();
  fixture_.Pass();
  EXPECT_EQ(Epoch(), epoch);
  EXPECT_EQ(fixture_.claim().type(), api::operation::kApply);
}

TEST_F(MigrationRotationTest, RotationMarksApprovalStaleThenDropsThePlan) {
  const std::string epoch = Epoch();
  Upgrade();
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 0);
  EXPECT_NE(Epoch(), epoch);
  EXPECT_EQ(fixture_.status().execution_binding().executor_image(), OtherImage());
  EXPECT_FALSE(fixture_.status().has_plan());
  EXPECT_EQ(fixture_.status().phase(), api::phase::kPending);
  EXPECT_TRUE(Has(fixture_.approval().status(), api::condition::kStale));
  ASSERT_EQ(fixture_.store.changes().size(), 2u)
      << ::testing::PrintToString(fixture_.store.changes());
  EXPECT_NE(fixture_.store.changes().front().find("approval/ok"), std::string::npos);
}

TEST_F(MigrationRotationTest, ReturningToTheOldComponentsRevivesNothing) {
  const std::string first = Epoch();
  const api::Configuration old = fixture_.configuration;
  Upgrade();
  fixture_.Pass();
  fixture_.configuration = old;
  fixture_.Pass();
  EXPECT_NE(Epoch(), first);
  fixture_.Pass();
  EXPECT_EQ(fixture_.claim().type(), api::operation::kResolve);
}

TEST_F(MigrationRotationTest, UndispatchedApplyIsDroppedAndReleaseStagedInOneWrite) {
  while (fixture_.store.List(api::Kind::kLease, "").empty()) fixture_.Pass();
  ASSERT_EQ(fixture_.claim().type(), api::operation::kApply);
  ASSERT_FALSE(fixture_.claim().dispatch_started());
  const std::string epoch = Epoch();
  Upgrade();
  const size_t before = fixture_.store.changes().size();
  fixture_.Pass();
  EXPECT_NE(Epoch(), epoch);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_FALSE(fixture_.status().has_plan());
  EXPECT_FALSE(fixture_.status().has_unresolved_run());
  // One write rotates, and one clears the pending release.
  EXPECT_EQ(StatusWritesSince(before), 2) << ::testing::PrintToString(fixture_.store.changes());
  const auto lease = fixture_.store.List(api::Kind::kLease, "").front();
  EXPECT_EQ(static_cast<const api::Lease&>(*lease.object).spec().holder_identity(), "");
}

TEST_F(MigrationRotationTest, DispatchedApplyIsRecordedBeforeTheEpochChanges) {
  fixture_.PassUntilRecorded();
  const std::string epoch = Epoch();
  const std::string operation = fixture_.claim().id();
  UpgradeProtocol();
  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 0);
  EXPECT_EQ(Epoch(), epoch);
  EXPECT_EQ(fixture_.status().unresolved_run().operation_id(), operation);
  EXPECT_FALSE(fixture_.status().has_active_operation());
  // Its executor may still write, so the realm is left to lapse.
  EXPECT_FALSE(fixture_.status().has_pending_lock_release());

  EXPECT_EQ(fixture_.Pass().requeue_after_ms, 0);
  EXPECT_NE(Epoch(), epoch);
  EXPECT_TRUE(fixture_.status().has_unresolved_run());
  EXPECT_EQ(fixture_.status().phase(), api::phase::kBlocked);
}

// finish-a-run-before-the-upgrade.
TEST_F(MigrationRotationTest, RotationWaitsForAReadableRun) {
  fixture_.PassUntilRecorded();
  const std::string epoch = Epoch();
  const std::string operation = fixture_.claim().id();
  Upgrade();
  EXPECT_NE(fixture_.Pass().requeue_after_ms, 0);
  EXPECT_EQ(Epoch(), epoch);
  EXPECT_EQ(fixture_.claim().id(), operation);
  EXPECT_FALSE(fixture_.status().has_unresolved_run());
}

TEST_F(MigrationRotationTest, AReadingInFlightIsDroppedAndTakenAgainUnderTheNewEpoch) {
  fixture_.EditMigration(
      [](api::PtahMigration& migration) { migration.mutable_metadata()->set_generation(2); });
  fixture_.PassUntilClaimed(api::operation::kResolve);
  fixture_.PassUntilRecorded();
  const std::string job = fixture_.claim().job_name();
  Upgrade();
  fixture_.Pass();
  EXPECT_FALSE(fixture_.status().has_active_operation());
  EXPECT_TRUE(fixture_.store.Has({api::Kind::kJob, "app", job}));
  fixture_.PassUntilClaimed(api::operation::kResolve);
  EXPECT_EQ(fixture_.claim().execution_binding_id(), Epoch());
}

TEST_F(MigrationRotationTest, ADispatchedClaimOfAnUnknownTypeBlocksTheRotation) {
  fixture_.PassUntilRecorded();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->set_type("Repair");
  });
  Upgrade();
  const size_t writes = fixture_.store.changes().size();
  EXPECT_FALSE(fixture_.Pass().status.ok());
  EXPECT_EQ(fixture_.store.changes().size(), writes);
}

TEST_F(MigrationRotationTest, AMalformedEpochIsReplaced) {
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_execution_binding()->set_epoch("v1-short");
  });
  fixture_.Pass();
  EXPECT_NE(Epoch(), "v1-short");
  EXPECT_FALSE(fixture_.status().has_plan());
}

// If the claim recorded no Job, the record names the Job that was found.
TEST_F(MigrationRotationTest, TheRecordNamesAJobThatItsClaimHadNotRecorded) {
  fixture_.PassUntilRecorded();
  const std::string uid = fixture_.claim().job_uid();
  fixture_.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  UpgradeProtocol();
  fixture_.Pass();
  EXPECT_EQ(fixture_.status().unresolved_run().job_uid(), uid);
}

}  // namespace
}  // namespace lifecycle::migration
