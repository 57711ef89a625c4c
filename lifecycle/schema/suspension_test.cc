// Tests suspending and resuming a schema at each stage of a claim.

#include <gtest/gtest.h>

#include "lifecycle/api/names.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::schema {
namespace {

TEST(SuspensionTest, IdleSchemaIsMarkedSuspendedOnceAndClaimsNothing) {
  SchemaFixture fixture("Always");
  fixture.Suspend();
  const api::PassResult result = fixture.Pass();
  EXPECT_FALSE(result.requeue_after_ms.has_value());
  EXPECT_EQ(fixture.status().phase(), api::phase::kSuspended);
  EXPECT_EQ(fixture.status().observed_generation(), 2);
  EXPECT_TRUE(fixture.Followed("stay-idle-when-suspended"));
  fixture.env.ForgetWrites();
  fixture.Pass();
  EXPECT_TRUE(fixture.env.writes().empty());
}

TEST(SuspensionTest, ResumedSchemaRestartsFromResolve) {
  SchemaFixture fixture("Always");
  fixture.Suspend();
  fixture.Pass();
  fixture.Suspend(false);
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
}

TEST(SuspensionTest, UndispatchedApplyIsDiscardedAndRealmReleased) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  }));
  EXPECT_FALSE(fixture.RealmIsFree());
  fixture.Suspend();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("suspend-a-schema"));
  EXPECT_TRUE(fixture.IsSettled());
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_EQ(fixture.status().phase(), api::phase::kSuspended);
  EXPECT_TRUE(fixture.status().has_plan());
}

TEST(SuspensionTest, ADispatchedReadingIsDiscarded) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Resolve") && !fixture.status().active_operation().job_uid().empty();
  }));
  fixture.Suspend();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("drop-a-suspended-reading"));
  EXPECT_TRUE(fixture.IsSettled());
  EXPECT_EQ(fixture.status().phase(), api::phase::kSuspended);
}

TEST(SuspensionTest, ARunningPlanKeepsItsLeaseUntilItEnds) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.HasClaim("Plan"); }));
  ASSERT_TRUE(
      fixture.PassUntil([&] { return !fixture.status().active_operation().job_uid().empty(); }));
  fixture.Suspend();
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Plan"));
  EXPECT_FALSE(fixture.RealmIsFree());

  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kSuspended; }));
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_FALSE(fixture.status().has_plan());
}

TEST(SuspensionTest, ADispatchedApplyIsSupervisedAndItsResultIsNotRead) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.Suspend();
  fixture.env.ForgetWrites();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("keep-a-suspended-run"));
  EXPECT_TRUE(fixture.HasClaim("Apply"));
  EXPECT_EQ(fixture.env.writes().size(), 1u);  // The Lease is renewed.
  fixture.RunJobs();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("leave-a-suspended-run-unread"));
  ASSERT_TRUE(fixture.status().has_pending_observation());
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
}

TEST(SuspensionTest, AProofIsFinishedFirstAndFreesTheRealm) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.Suspend();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kSuspended; }));
  EXPECT_FALSE(fixture.status().has_pending_observation());
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(SuspensionTest, AnUndispatchedReadingOfAProofIsStillDispatched) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.HasClaim("Observe"); }));
  ASSERT_TRUE(fixture.status().active_operation().job_uid().empty());
  fixture.Suspend();
  EXPECT_TRUE(
      fixture.RunUntil([&] { return fixture.status().pending_observation().plan_required(); }));
  EXPECT_FALSE(fixture.RealmIsFree());
}

TEST(SuspensionTest, AnEditDuringAnApplyLeavesItsOutcomeUnknown) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.set_interval_seconds(60); });
  fixture.RunJobs();
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("leave-an-edited-run-unread"));
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
}

TEST(SuspensionTest, AFailedSchemaIsSuspendedWithoutWaitingForItsRetry) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  fixture.report = [](api::FramePayload& frame) { frame.mutable_error()->set_code("Unreachable"); };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kFailed; }));
  fixture.Suspend();
  fixture.env.wall_ms = fixture.status().next_reconciliation_time_ms() - 1;
  fixture.Pass();
  fixture.Pass();  // The first one may only have removed the finalizer.
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_EQ(fixture.status().phase(), api::phase::kSuspended);
}

}  // namespace
}  // namespace lifecycle::schema
