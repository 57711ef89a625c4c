// Tests the preconditions for new claims, unknown operation types and retries.

#include "lifecycle/schema/gates.h"

#include <gtest/gtest.h>

#include <string>

#include "lifecycle/api/names.h"
#include "lifecycle/api/realm.pb.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::schema {
namespace {

bool Says(const SchemaFixture& fixture, const char* condition) {
  return dispatch::IsTrue(fixture.status().conditions(), condition);
}

const std::string& ReasonOf(const SchemaFixture& fixture, const char* type) {
  static const std::string none;
  for (const api::Condition& condition : fixture.status().conditions()) {
    if (condition.type() == type) return condition.reason();
  }
  return none;
}

// Rules: refuse-newer-state.

TEST(GatesTest, StateOfANewerManagerIsNotTouchedAtAll) {
  const std::vector<std::function<void(api::PtahSchemaStatus&)>> newer = {
      [](api::PtahSchemaStatus& status) {
        status.mutable_execution_binding()->set_controller_state_version(2);
      },
      [](api::PtahSchemaStatus& status) { status.mutable_plan()->set_controller_state_version(2); },
      [](api::PtahSchemaStatus& status) {
        status.mutable_applied()->set_controller_state_version(2);
      },
      [](api::PtahSchemaStatus& status) {
        status.mutable_pending_observation()->mutable_plan()->set_controller_state_version(2);
      },
      [](api::PtahSchemaStatus& status) {
        status.mutable_execution_binding()->set_controller_state_version(-1);
      }};
  for (const auto& edit : newer) {
    SchemaFixture fixture("Always");
    // Even a pending release is not performed.
    fixture.EditStatus([&](api::PtahSchemaStatus& status) {
      edit(status);
      status.mutable_pending_lock_release()->set_lease_epoch("v1-" + std::string(32, '1'));
    });
    const api::PassResult result = fixture.Pass();
    EXPECT_FALSE(result.status.ok());
    EXPECT_TRUE(fixture.env.writes().empty());
    EXPECT_TRUE(fixture.Followed("refuse-newer-state"));
  }
}

TEST(GatesTest, FinalizerStaysIfRereadFindsNewerState) {
  SchemaFixture fixture;
  fixture.env.Edit<api::PtahSchema>(kNamespace, SchemaFixture::kName, [](api::PtahSchema& schema) {
    schema.mutable_metadata()->add_finalizers(api::kSchemaFinalizer);
  });
  int reads = 0;
  fixture.env.refuse_read = [&](const api::Key& key) {
    if (key.kind == api::Kind::kPtahSchema && ++reads == 2) {
      fixture.EditStatus([](api::PtahSchemaStatus& status) {
        status.mutable_execution_binding()->set_controller_state_version(2);
      });
    }
    return absl::OkStatus();
  };
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_EQ(fixture.schema().metadata().finalizers_size(), 1);
}

// Rules: refuse-an-unsupported-engine.

TEST(GatesTest, UnsupportedEngineClosesApprovalThenCleansUpOneWritePerPass) {
  SchemaFixture fixture;
  fixture.Approve();
  fixture.Approve("approve-too");
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.mutable_target()->set_engine("oracle"); });
  fixture.Pass();
  EXPECT_EQ(fixture.status().phase(), api::phase::kBlocked);
  EXPECT_EQ(fixture.status().observed_generation(), 2);
  EXPECT_FALSE(Says(fixture, api::condition::kApprovalRequired));
  EXPECT_FALSE(fixture.ApprovalIs(api::condition::kStale));
  EXPECT_TRUE(fixture.status().has_plan());
  for (int pass = 0; pass < 2; ++pass) {
    fixture.env.ForgetWrites();
    fixture.Pass();
    EXPECT_EQ(fixture.env.writes().size(), 1u);
    EXPECT_TRUE(fixture.status().has_plan());
  }
  EXPECT_TRUE(fixture.ApprovalIs(api::condition::kStale));
  const api::PassResult last = fixture.Pass();
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_FALSE(last.requeue_after_ms.has_value());
  fixture.env.ForgetWrites();
  fixture.Pass();
  EXPECT_TRUE(fixture.env.writes().empty());
}

TEST(GatesTest, NextClaimRestoresEngineSupportedCondition) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.mutable_target()->set_engine("oracle"); });
  fixture.Pass();
  EXPECT_EQ(ReasonOf(fixture, api::condition::kEngineSupported), api::reason::kUnsupportedEngine);
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.mutable_target()->set_engine("mariadb"); });
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
  EXPECT_TRUE(Says(fixture, api::condition::kEngineSupported));
}

// Rules: refuse-an-invalid-exclude.

TEST(GatesTest, InvalidExclusionFailsWithoutAClaim) {
  SchemaFixture fixture("Always");
  fixture.EditSpec([](api::PtahSchemaSpec& spec) {
    spec.mutable_policy()->add_exclude("staging_*");
    spec.mutable_policy()->add_exclude("[a-z");
  });
  const api::PassResult result = fixture.Pass();
  EXPECT_TRUE(fixture.Followed("refuse-an-invalid-exclude"));
  EXPECT_EQ(result.requeue_after_ms, 30'000);
  EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
  EXPECT_FALSE(fixture.status().has_active_operation());
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.mutable_policy()->clear_exclude(); });
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
}

// Rules: notice-a-moved-policy.

TEST(GatesTest, ChangedPolicyTriggersReverification) {
  SchemaFixture fixture("Always");
  fixture.env.Edit<api::ConfigMap>(kNamespace, "policy", [](api::ConfigMap& policy) {
    policy.mutable_metadata()->set_uid("recreated");
  });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("notice-a-moved-policy"));
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_FALSE(fixture.status().source().verified());
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Verify"));
}

TEST(GatesTest, APolicyThatIsGoneUnverifiesTheArtifact) {
  SchemaFixture fixture("Always");
  fixture.env.Erase<api::ConfigMap>(kNamespace, "policy");
  fixture.Pass();
  EXPECT_FALSE(fixture.status().source().verified());
}

// Rules: wait-in-a-refused-realm.

// Another schema claims the same key.
void PutRival(SchemaFixture& fixture, bool suspended = false) {
  api::PtahSchema rival;
  rival.mutable_metadata()->set_namespace_(kNamespace);
  rival.mutable_metadata()->set_name("rival");
  rival.mutable_metadata()->set_uid("uid-rival");
  *rival.mutable_spec() = fixture.schema().spec();
  rival.mutable_spec()->set_suspend(suspended);
  fixture.env.Put(rival);
}

TEST(GatesTest, AContestedRealmIsBlockedUntilTheRefusalIsLookedAtAgain) {
  SchemaFixture fixture("Always");
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.clear_next_reconciliation_time_ms(); });
  PutRival(fixture);
  const int64_t now_ms = fixture.env.wall_ms;
  const api::PassResult result = fixture.Pass();
  EXPECT_TRUE(fixture.Followed("wait-in-a-refused-realm"));
  EXPECT_EQ(fixture.status().phase(), api::phase::kBlocked);
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_TRUE(fixture.env.List(api::Kind::kJob, "").empty());
  EXPECT_EQ(ReasonOf(fixture, api::condition::kReady), api::reason::kRealmConflict);
  EXPECT_EQ(fixture.status().next_reconciliation_time_ms(), now_ms + 60'000);
  EXPECT_EQ(result.requeue_after_ms, 60'000);

  // The same refusal, written again before it is due, writes nothing.
  fixture.env.wall_ms = now_ms + 1'000;
  fixture.env.ForgetWrites();
  fixture.Pass();
  EXPECT_TRUE(fixture.env.writes().empty());

  fixture.env.Erase<api::PtahSchema>(kNamespace, "rival");
  fixture.env.wall_ms = now_ms + 60'000;
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
}

// The schema names a PtahRealm that lists another namespace only.
void NameARealmThatDoesNotGrant(SchemaFixture& fixture) {
  api::PtahRealm realm;
  realm.mutable_metadata()->set_name("main");
  realm.mutable_spec()->set_engine(fixture.schema().spec().target().engine());
  realm.mutable_spec()->add_namespaces("elsewhere");
  fixture.env.Put(realm);
  fixture.EditSpec([](api::PtahSchemaSpec& spec) {
    spec.mutable_target()->clear_coordination_key();
    spec.mutable_target()->mutable_realm_ref()->set_name("main");
  });
}

TEST(GatesTest, ARealmThatDoesNotAdmitTheNamespaceIsRefusedWithoutAJob) {
  SchemaFixture fixture("Always");
  NameARealmThatDoesNotGrant(fixture);
  fixture.Pass();
  EXPECT_EQ(fixture.status().phase(), api::phase::kBlocked);
  EXPECT_EQ(ReasonOf(fixture, api::condition::kReady), api::reason::kRealmNotAuthorized);
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_TRUE(fixture.env.List(api::Kind::kJob, "").empty());
}

TEST(GatesTest, AGrantLiftsTheRefusalAtItsDeadlineAndNotBefore) {
  SchemaFixture fixture("Always");
  NameARealmThatDoesNotGrant(fixture);
  fixture.Pass();
  const int64_t due_ms = fixture.status().next_reconciliation_time_ms();
  fixture.env.Edit<api::PtahRealm>(
      "", "main", [](api::PtahRealm& realm) { realm.mutable_spec()->add_namespaces(kNamespace); });
  // The pass triggered by the grant, and a later one.
  for (const int64_t early_ms : {int64_t{30'000}, int64_t{1}}) {
    fixture.env.wall_ms = due_ms - early_ms;
    EXPECT_EQ(fixture.Pass().requeue_after_ms, early_ms);
    EXPECT_FALSE(fixture.status().has_active_operation());
    EXPECT_EQ(fixture.status().phase(), api::phase::kBlocked);
  }
  fixture.env.wall_ms = due_ms;
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
}

TEST(GatesTest, ASuspendedClaimantContestsNothing) {
  SchemaFixture fixture("Always");
  PutRival(fixture, /*suspended=*/true);
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Apply"));
}

TEST(GatesTest, ExistingClaimDispatchesDespiteANewClaimant) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
  PutRival(fixture);
  EXPECT_TRUE(fixture.RunToRecordedApply());
}

// Rules: leave-unknown-operations-alone.

TEST(GatesTest, AnUndispatchedClaimOfAnUnknownTypeIsDiscardedAndReleasesNothing) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  }));
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_active_operation()->set_type("Vacuum"); });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("leave-unknown-operations-alone"));
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_FALSE(fixture.RealmIsFree());
}

TEST(GatesTest, ADispatchedClaimOfAnUnknownTypeIsLeftAloneWithAnError) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.EditStatus(
      [](api::PtahSchemaStatus& status) { status.mutable_active_operation()->set_type("Vacuum"); });
  fixture.env.ForgetWrites();
  EXPECT_FALSE(fixture.Pass().status.ok());
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->clear_job_uid();
    status.mutable_active_operation()->clear_dispatch_started();
  });
  EXPECT_FALSE(fixture.Pass().status.ok());  // Its Job exists.
  EXPECT_TRUE(fixture.env.writes().empty());
}

// Rules: compare-the-snapshot, wait-for-a-running-job, retry-the-reading.

TEST(GatesTest, ChangedTemplateIsRefreshedOnceThenRefused) {
  SchemaFixture fixture("Always");
  const auto snapshot_taken = [&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  };
  ASSERT_TRUE(fixture.PassUntil(snapshot_taken));
  fixture.configuration.controller_revision = "r2";
  fixture.Pass();
  EXPECT_FALSE(fixture.status().active_operation().has_admission_snapshot());
  EXPECT_TRUE(fixture.status().active_operation().admission_snapshot_refreshed());
  ASSERT_TRUE(fixture.PassUntil(snapshot_taken));
  fixture.configuration.controller_revision = "r3";
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Apply"));
  EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
  EXPECT_FALSE(fixture.status().active_operation().dispatch_started());
  // The claim remains, and keeps failing, for a third of its window.
  const int64_t until_ms = fixture.status().active_operation().started_at_ms() + 300'000;
  ASSERT_TRUE(fixture.PassUntil([&] { return !fixture.status().has_active_operation(); }));
  EXPECT_GE(fixture.env.wall_ms, until_ms);
  EXPECT_TRUE(fixture.RealmIsFree());
}

// store-the-snapshot. Both Apply and read-only claims remain while waiting.
TEST(GatesTest, ClaimIsRetriedUntilItsServiceAccountExists) {
  for (const char* type : {"Apply", "Resolve"}) {
    SCOPED_TRACE(type);
    SchemaFixture fixture("Always");
    if (std::string(type) == "Resolve") fixture.EditSpec([](api::PtahSchemaSpec&) {});
    const auto account =
        fixture.env.At<api::ServiceAccount>(kNamespace, api::kDefaultServiceAccount);
    fixture.env.Erase<api::ServiceAccount>(kNamespace, api::kDefaultServiceAccount);
    ASSERT_TRUE(fixture.PassUntil([&] { return fixture.Followed("refuse-without-a-snapshot"); }));
    const std::string id = fixture.status().active_operation().id();
    const int64_t failed_ms = fixture.env.wall_ms;
    EXPECT_TRUE(fixture.HasClaim(type));
    EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
    EXPECT_FALSE(fixture.status().active_operation().has_admission_snapshot());
    EXPECT_GE(failed_ms, 1'030'000) << "the failure interval";
    fixture.env.Put(account);
    ASSERT_TRUE(
        fixture.PassUntil([&] { return !fixture.status().active_operation().job_uid().empty(); }));
    EXPECT_EQ(fixture.status().active_operation().id(), id);
  }
}

TEST(GatesTest, ReadingIsDiscardedIfTemplateChangesTwice) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  const auto snapshot_taken = [&] {
    return fixture.HasClaim("Resolve") &&
           fixture.status().active_operation().has_admission_snapshot();
  };
  ASSERT_TRUE(fixture.PassUntil(snapshot_taken));
  fixture.configuration.controller_revision = "r2";
  fixture.Pass();
  ASSERT_TRUE(fixture.PassUntil(snapshot_taken));
  fixture.configuration.controller_revision = "r3";
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("discard-the-reading"));
  EXPECT_FALSE(fixture.status().has_active_operation());
}

TEST(GatesTest, MismatchedPodIsReportedAndClaimRemains) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string job = fixture.status().active_operation().job_name();
  fixture.RunJobs();
  fixture.env.Edit<api::Job>(kNamespace, job, [](api::Job& running) { running.clear_status(); });
  fixture.EditPod(job, [](api::Pod& pod) { pod.mutable_metadata()->clear_annotations(); });
  fixture.Pass();
  EXPECT_EQ(ReasonOf(fixture, api::condition::kReconciliationFailed), "PodRefused");
  EXPECT_TRUE(fixture.HasClaim("Apply"));
  fixture.env.ForgetWrites();
  fixture.Pass();
  EXPECT_EQ(fixture.env.writes().size(), 1u);  // The Lease alone.
  fixture.env.Erase<api::Pod>(kNamespace, job + "-0");
  fixture.Pass();
  EXPECT_FALSE(Says(fixture, api::condition::kReconciliationFailed));
}

TEST(GatesTest, AFailedReadingRunsAgainAtItsTimeAndNotBefore) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec&) {});
  fixture.report = [](api::FramePayload& frame) { frame.mutable_error()->set_code("Unreachable"); };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kFailed; }));
  const int64_t due_ms = fixture.status().next_reconciliation_time_ms();
  fixture.env.wall_ms = due_ms - 2'000;
  fixture.Pass();  // Removes the finalizer.
  fixture.env.wall_ms = due_ms - 1'000;
  fixture.env.ForgetWrites();
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 1'000);
  EXPECT_TRUE(fixture.env.writes().empty());
  EXPECT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Resolve"); }));
}

}  // namespace
}  // namespace lifecycle::schema
