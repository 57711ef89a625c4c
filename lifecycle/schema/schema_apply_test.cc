// Tests a schema's Apply from published plan to settled proof, using MemoryEnv.

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <string>
#include <vector>

#include "lifecycle/api/digest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/rules/names_rule.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::schema {
namespace {

// Puts the schema partway through its read-only operations, without a plan.
void BeginAt(const char* phase, SchemaFixture& fixture) {
  fixture.EditStatus([&](api::PtahSchemaStatus& status) {
    status.clear_plan();
    status.set_phase(phase);
  });
}

// Makes the frame resolve the reference to this artifact.
void Pin(const char* artifact, api::FramePayload& frame) {
  frame.set_resolved_digest(api::DigestOf(artifact));
  frame.set_resolved_reference("registry.example/orders@" + frame.resolved_digest());
}

TEST(SchemaApplyTest, AnApprovedPlanIsAppliedProvenAndAttributed) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
  EXPECT_EQ(fixture.status().phase(), api::phase::kInSync);
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kApply), 1);
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kObserve), 1);
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kPlan), 1);
  EXPECT_TRUE(fixture.ApprovalIs(api::condition::kConsumed));
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_EQ(fixture.failed_passes, 0);
}

// The order of the durable writes from the reservation to the harvest.
TEST(SchemaApplyTest, WritesOccurInOrder) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  const std::string lease = "update lease/" + fixture.lease().metadata().name();
  const std::string job = "job/" + fixture.status().pending_observation().apply_job_name();
  const std::string plan = fixture.status().plan().name();
  const std::vector<std::string> expected = {
      "patch schema/orders status",                         // approval-reserved
      "patch schema/orders",                                // finalizer-added
      "patch schema/orders status",                         // claim-written
      "create lease/" + fixture.lease().metadata().name(),  // lease-held
      "patch schema/orders status",                         // lease-epoch-recorded
      lease,
      "create configmap/" + plan + "-000",  // plan-projected
      "patch schema/orders status",         // snapshot-stored
      lease,
      "patch approval/approve-orders status",  // approval-spent
      "patch schema/orders status",            // dispatch-mark
      "create " + job,                         // job-created
      "patch schema/orders status",            // job-recorded
      lease,                                   // renew-the-lease
      "patch " + job,                          // job-cleanup-set
      "patch schema/orders status",            // apply-succeeded
  };
  EXPECT_EQ(fixture.env.writes(), expected);
}

// dispatch-over-four-passes: claim; Lease; snapshot; and the rest, from renewing the Lease to
// recording the Job.
TEST(SchemaApplyTest, ApplyWithoutFaultsIsDispatchedInFourPasses) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.status().plan().has_approval(); }));
  int passes = 0;
  while (fixture.status().active_operation().job_uid().empty()) {
    ASSERT_LT(passes, 10);
    fixture.Pass();
    ++passes;
  }
  EXPECT_EQ(passes, 4);
}

TEST(SchemaApplyTest, UnderAlwaysNoApprovalIsAskedFor) {
  SchemaFixture fixture(api::apply_policy::kAlways);
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kApply), 1);
}

TEST(SchemaApplyTest, WithoutAnApprovalThePlanWaits) {
  SchemaFixture fixture;
  const api::PassResult result = fixture.Pass();
  EXPECT_TRUE(result.status.ok());
  EXPECT_EQ(result.requeue_after_ms, 600'000);
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_EQ(fixture.status().phase(), api::phase::kAwaitingApproval);
}

// Crashes and restarts after each write in turn. The operation must settle with at most one Apply
// Job.
TEST(SchemaApplyTest, SettlesAfterAStopAtEveryDurableWrite) {
  for (int boundary = 0;; ++boundary) {
    SCOPED_TRACE(boundary);
    SchemaFixture fixture;
    fixture.Approve();
    bool stopped = false;
    fixture.env.refuse = [&](const api::Request&) {
      stopped = stopped || static_cast<int>(fixture.env.writes().size()) == boundary;
      return stopped ? absl::UnavailableError("the process is gone") : absl::OkStatus();
    };
    bool settled = false;
    for (int pass = 0; pass < 60 && !stopped && !settled; ++pass) {
      fixture.Pass();
      if (!stopped) fixture.RunJobs();
      settled = fixture.status().has_applied() && fixture.IsSettled();
    }
    if (!stopped) break;
    fixture.env.refuse = nullptr;
    fixture.Restart();
    EXPECT_TRUE(fixture.RunUntil([&] {
      return fixture.IsSettled() &&
             (fixture.status().has_applied() || fixture.status().phase() == api::phase::kInSync ||
              fixture.JobsMade(api::runner_operation::kPlan) > 0);
    }));
    EXPECT_LE(fixture.JobsMade(api::runner_operation::kApply), 1);
    EXPECT_TRUE(fixture.RealmIsFree());
  }
}

TEST(SchemaApplyTest, AMarkedClaimWithoutAJobIsProvenAfterTheHorizonAndNeverDispatchedAgain) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  }));
  fixture.env.Edit<api::PtahSchema>(kNamespace, SchemaFixture::kName, [](api::PtahSchema& schema) {
    schema.mutable_status()->mutable_active_operation()->set_dispatch_started(true);
  });
  const int64_t horizon_ms = fixture.status().active_operation().execution_not_after_ms() + 30'000;
  EXPECT_EQ(fixture.Pass().requeue_after_ms, api::Timing{}.create_window_ms);
  fixture.env.Advance(api::Timing{}.create_window_ms);
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_pending_observation());
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  EXPECT_EQ(fixture.status().pending_observation().observe_after_ms(), horizon_ms);
  EXPECT_TRUE(fixture.status().pending_observation().apply_job_uid().empty());
  while (!fixture.status().has_active_operation()) {
    ASSERT_LT(fixture.env.wall_ms, horizon_ms + 10'000);
    fixture.Pass();
  }
  EXPECT_TRUE(fixture.HasClaim("Observe"));
  EXPECT_GE(fixture.env.wall_ms, horizon_ms);
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kApply), 0);
  EXPECT_FALSE(fixture.status().has_applied());
  // The database is not the declared one, so the schema waits and plans again.
  EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
  EXPECT_TRUE(
      fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kAwaitingApproval; }));
}

TEST(SchemaApplyTest, ALostLogLeavesTheOutcomeUnknownAndConvergenceUnattributed) {
  SchemaFixture fixture;
  fixture.Approve();
  fixture.lose_apply_log = true;
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  // The only Pod is trusted and has terminated, so observeAfter is not needed.
  EXPECT_EQ(fixture.status().pending_observation().observe_after_ms(), 0);
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_EQ(fixture.status().phase(), api::phase::kInSync);
  EXPECT_FALSE(fixture.status().has_applied());
}

TEST(SchemaApplyTest, AFailedRunIsProvenAndThenWaitsBeforeItResolvesAgain) {
  SchemaFixture fixture("Always");
  fixture.report = [&](api::FramePayload& frame) {
    if (frame.operation() != api::runner_operation::kApply) return;
    fixture.declared = false;
    frame.mutable_error()->set_code("StatementFailed");
    frame.mutable_error()->set_message("division by zero");
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  EXPECT_EQ(fixture.status().unconfirmed_apply().failure(), "division by zero");
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_TRUE(fixture.RealmIsFree());

  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.default_failure_retry_ms);
  fixture.Pass();
  EXPECT_EQ(fixture.status().active_operation().type(), "Resolve");
}

TEST(SchemaApplyTest, AnUnparsableArtifactEndsNoProof) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  fixture.report = [](api::FramePayload& frame) {
    frame.mutable_error()->set_code("InvalidArtifact");
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kFailed; }));
  EXPECT_TRUE(fixture.status().has_pending_observation());
}

TEST(SchemaApplyTest, ARunThatReachedAnotherDatabaseOrRealmIsUnknown) {
  for (const bool realm : {false, true}) {
    SchemaFixture fixture;
    fixture.Approve();
    fixture.report = [&](api::FramePayload& frame) {
      if (frame.operation() != api::runner_operation::kApply) return;
      if (realm) frame.set_coordination_digest(api::DigestOf("another realm"));
      if (!realm) frame.set_target_identity_digest(api::DigestOf("another database"));
    };
    ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
    EXPECT_EQ(fixture.status().pending_observation().outcome(),
              api::proof_outcome::kOutcomeUnknown);
  }
}

// settle-the-proof: only a Plan for the applied artifact and policy settles a proof.
TEST(SchemaApplyTest, AProofIsSettledByNoOtherArtifactOrPolicy) {
  for (const bool artifact : {false, true}) {
    SchemaFixture fixture;
    fixture.Approve();
    int reported = 0;
    fixture.report = [&](api::FramePayload& frame) {
      if (frame.operation() != api::runner_operation::kPlan || reported++ > 0) return;
      if (artifact) frame.set_resolved_digest(api::DigestOf("another artifact"));
      if (!artifact) frame.set_verification_policy_digest(api::DigestOf("another policy"));
    };
    ASSERT_TRUE(
        fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
    EXPECT_EQ(fixture.JobsMade(api::runner_operation::kPlan), 2);
  }
}

// renew-for-the-proof: the failure interval may be longer than the Lease.
TEST(SchemaApplyTest, AFailedReadingOfAProofKeepsItsRealm) {
  SchemaFixture fixture;
  fixture.env.Edit<api::PtahSchema>(kNamespace, SchemaFixture::kName, [](api::PtahSchema& schema) {
    schema.mutable_spec()->mutable_execution()->set_failure_retry_interval_seconds(7'200);
  });
  fixture.Approve();
  fixture.report = [](api::FramePayload& frame) {
    if (frame.operation() == api::runner_operation::kObserve) {
      frame.mutable_error()->set_code("DatabaseUnreachable");
    }
  };
  api::PassResult result;
  for (int pass = 0; pass < 100 && fixture.status().phase() != api::phase::kFailed; ++pass) {
    fixture.RunJobs();
    result = fixture.Pass();
  }
  ASSERT_EQ(fixture.status().phase(), api::phase::kFailed);
  EXPECT_FALSE(fixture.RealmIsFree());
  ASSERT_TRUE(result.requeue_after_ms.has_value());
  EXPECT_LE(*result.requeue_after_ms, fixture.timing.supervision_poll_ms);
}

TEST(SchemaApplyTest, AnApprovalThatIsGoneRetiresTheClaimWithoutTheRealm) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
  fixture.RivalTakesRealm();
  fixture.env.Erase<api::PtahSchemaApproval>(kNamespace, SchemaFixture::kApproval);
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().plan().has_approval());
  EXPECT_EQ(fixture.status().phase(), api::phase::kAwaitingApproval);
  EXPECT_TRUE(fixture.status().has_plan());
  EXPECT_TRUE(fixture.IsSettled());
}

TEST(SchemaApplyTest, AnApprovalSpentByARetiredClaimAsksForANewOne) {
  SchemaFixture fixture;
  fixture.Approve();
  fixture.env.refuse = [](const api::Request& request) {
    return request.key.kind == api::Kind::kJob ? api::ToStatus({403, api::kForbidden, "not now"})
                                               : absl::OkStatus();
  };
  ASSERT_TRUE(fixture.PassUntil(
      [&] { return fixture.HasClaim("Apply") && fixture.ApprovalIs(api::condition::kConsumed); }));
  EXPECT_FALSE(fixture.status().active_operation().dispatch_started());
  fixture.env.refuse = nullptr;
  fixture.env.wall_ms = fixture.status().active_operation().dispatch_not_after_ms();
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  // The user approves again before the next refresh.
  const int64_t now_ms = fixture.env.wall_ms;
  ASSERT_TRUE(fixture.PassUntil([&] { return !fixture.status().plan().has_approval(); }));
  EXPECT_TRUE(fixture.IsSettled());
  fixture.env.wall_ms = now_ms + 1;
  fixture.Approve("approve-again");
  EXPECT_TRUE(
      fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kApply), 1);
}

// The approval is withdrawn during the Lease renewal, between Authorize and Consume.
TEST(SchemaApplyTest, ApprovalDeletedMidPassPreventsDispatch) {
  SchemaFixture fixture;
  fixture.Approve();
  fixture.env.after_write = [&](const api::Request& request) {
    if (request.key.kind != api::Kind::kLease ||
        !fixture.status().active_operation().has_admission_snapshot()) {
      return;
    }
    fixture.env.Erase<api::PtahSchemaApproval>(kNamespace, SchemaFixture::kApproval);
  };
  for (int pass = 0; pass < 10; ++pass) fixture.Pass();
  EXPECT_FALSE(fixture.env.Has<api::PtahSchemaApproval>(kNamespace, SchemaFixture::kApproval));
  EXPECT_FALSE(fixture.HasClaim("Apply"));
  const auto& writes = fixture.env.writes();
  EXPECT_TRUE(std::none_of(writes.begin(), writes.end(), [](const std::string& write) {
    return write.find("ptah-apply") != std::string::npos;
  }));
}

// drop-an-outdated-plan: a third-party finalizer can keep a deleted plan indefinitely.
TEST(SchemaApplyTest, APlanThatIsBeingDeletedIsNotRun) {
  SchemaFixture fixture("Always");
  fixture.env.Edit<api::PtahSchemaPlan>(
      kNamespace, fixture.status().plan().name(),
      [](api::PtahSchemaPlan& plan) { plan.mutable_metadata()->set_deletion_timestamp_ms(1); });
  EXPECT_FALSE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
}

// authorize-the-claim: the plan's spec must agree with its parsed content.
TEST(SchemaApplyTest, PlanWhoseContentContradictsItsSpecIsNotRun) {
  const std::vector<std::function<void(api::PtahSchemaPlanSpec&)>> changes = {
      [](api::PtahSchemaPlanSpec& plan) { plan.set_destructive(true); },
      [](api::PtahSchemaPlanSpec& plan) { plan.add_privilege_changes("grant"); },
      [](api::PtahSchemaPlanSpec& plan) { plan.set_statement_count(2); },
      [](api::PtahSchemaPlanSpec& plan) { plan.set_dialect("mysql"); },
  };
  for (size_t i = 0; i < changes.size(); ++i) {
    SchemaFixture fixture("Always");
    fixture.env.Edit<api::PtahSchemaPlan>(
        kNamespace, fixture.status().plan().name(),
        [&](api::PtahSchemaPlan& plan) { changes[i](*plan.mutable_spec()); });
    ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); })) << i;
    ASSERT_TRUE(fixture.PassUntil([&] { return !fixture.status().has_active_operation(); })) << i;
    EXPECT_EQ(fixture.status().phase(), api::phase::kObserving) << i;
  }
}

// stage-the-plan, projection-is-exactly-its-plan: any single difference is a conflict.
TEST(SchemaApplyTest, AProjectionThatDiffersInOneThingIsForeign) {
  const std::vector<std::function<void(api::ConfigMap&)>> changes = {
      [](api::ConfigMap& map) { map.clear_immutable(); },
      [](api::ConfigMap& map) { (*map.mutable_data())["more"] = "text"; },
      [](api::ConfigMap& map) { (*map.mutable_binary_data())["more"] = "bytes"; },
      [](api::ConfigMap& map) { map.mutable_binary_data()->begin()->second += ";"; },
      [](api::ConfigMap& map) { map.mutable_metadata()->mutable_labels()->begin()->second = "x"; },
      [](api::ConfigMap& map) {
        map.mutable_metadata()->mutable_owner_references(0)->set_uid("another plan");
      },
      [](api::ConfigMap& map) { map.mutable_metadata()->set_deletion_timestamp_ms(1); },
      [](api::ConfigMap&) {},
  };
  for (size_t i = 0; i < changes.size(); ++i) {
    SchemaFixture fixture("Always");
    fixture.env.refuse = [&](const api::Request& request) {
      if (request.verb == api::Verb::kCreate && request.key.kind == api::Kind::kConfigMap &&
          !fixture.env.Has(request.key)) {
        auto other = static_cast<const api::ConfigMap&>(*request.body);
        changes[i](other);
        fixture.env.Put(std::move(other));
      }
      return absl::OkStatus();
    };
    const bool staged =
        fixture.PassUntil([&] { return fixture.status().active_operation().dispatch_started(); });
    EXPECT_EQ(staged, i + 1 == changes.size()) << i;
  }
}

// In the pass that would write the mark, the create returns AlreadyExists and the read returns
// NotFound.
TEST(SchemaApplyTest, NothingIsMarkedWithoutItsProjection) {
  SchemaFixture fixture("Always");
  bool refused = false;
  fixture.env.refuse = [&](const api::Request& request) {
    if (refused || request.verb != api::Verb::kCreate ||
        request.key.kind != api::Kind::kConfigMap ||
        !fixture.status().active_operation().has_admission_snapshot()) {
      return absl::OkStatus();
    }
    refused = true;
    fixture.env.Remove(request.key);
    return api::ToStatus({409, "AlreadyExists", "the name is in use"});
  };
  ASSERT_TRUE(
      fixture.PassUntil([&] { return fixture.status().active_operation().dispatch_started(); }));
  EXPECT_TRUE(refused);
  const auto& plan =
      fixture.env.At<api::PtahSchemaPlan>(kNamespace, fixture.status().plan().name()).spec();
  EXPECT_TRUE(fixture.env.Has<api::ConfigMap>(kNamespace, plan.chunks(0).name()));
}

TEST(SchemaApplyTest, ARefusedCreateIsMadeAgainUnderTheSpentApproval) {
  SchemaFixture fixture;
  fixture.Approve();
  int refused = 0;
  fixture.env.refuse = [&](const api::Request& request) {
    if (request.key.kind != api::Kind::kJob || ++refused > 2) return absl::OkStatus();
    return api::ToStatus({403, api::kForbidden, "not now"});
  };
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kApply), 1);
}

TEST(SchemaApplyTest, ARepublishedPlanIsAnotherPlan) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
  fixture.env.Edit<api::PtahSchemaPlan>(
      kNamespace, fixture.status().plan().name(),
      [](api::PtahSchemaPlan& plan) { plan.mutable_metadata()->set_uid("uid-other"); });
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_EQ(fixture.status().phase(), api::phase::kObserving);
  EXPECT_TRUE(fixture.ApprovalIs(api::condition::kStale));
}

TEST(SchemaApplyTest, AnApprovalRemadeUnderItsNameIsNotMarkedForTheRecordedOne) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.status().plan().has_approval(); }));
  fixture.env.Edit<api::PtahSchemaApproval>(
      kNamespace, SchemaFixture::kApproval,
      [](api::PtahSchemaApproval& remade) { remade.mutable_metadata()->set_uid("uid-remade"); });
  fixture.env.Edit<api::PtahSchemaPlan>(
      kNamespace, fixture.status().plan().name(),
      [](api::PtahSchemaPlan& plan) { plan.mutable_metadata()->set_uid("uid-other"); });
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_FALSE(fixture.ApprovalIs(api::condition::kStale));
}

TEST(SchemaApplyTest, AReleaseThatIsOwedIsMadeByTheNextPassBeforeAnythingElse) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  // The process stops right after the write that settles the proof.
  fixture.env.refuse = [&](const api::Request&) {
    return fixture.status().has_pending_lock_release() ? absl::UnavailableError("gone")
                                                       : absl::OkStatus();
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_lock_release(); }));
  EXPECT_FALSE(fixture.RealmIsFree());
  fixture.env.refuse = nullptr;
  fixture.Restart();
  fixture.Delete();
  fixture.env.ForgetWrites();
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 0);
  EXPECT_TRUE(fixture.RealmIsFree());
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_EQ(fixture.env.writes(),
            (std::vector<std::string>{"update lease/" + fixture.lease().metadata().name(),
                                      "patch schema/orders status"}));
}

TEST(SchemaApplyTest, AForeignProjectionRetiresThePlan) {
  SchemaFixture fixture;
  fixture.Approve();
  api::ConfigMap foreign;
  foreign.mutable_metadata()->set_namespace_(kNamespace);
  foreign.mutable_metadata()->set_name(fixture.status().plan().name() + "-000");
  fixture.env.Put(foreign);
  ASSERT_TRUE(fixture.PassUntil([&] { return !fixture.status().has_plan(); }));
  EXPECT_TRUE(fixture.IsSettled());
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(SchemaApplyTest, APlanTheEvidenceNoLongerSupportsIsDroppedAndTheDatabaseReadAgain) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.status().plan().has_approval(); }));
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_target()->set_identity_digest(api::DigestOf("another database"));
  });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("discard-the-plan"));
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_TRUE(fixture.ApprovalIs(api::condition::kStale));
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Observe"));
}

TEST(SchemaApplyTest, ARunningJobWhoseInputsMovedIsUnknownWithoutBeingRead) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") && !fixture.status().active_operation().job_uid().empty();
  }));
  fixture.env.Edit<api::PtahSchema>(kNamespace, SchemaFixture::kName, [](api::PtahSchema& schema) {
    schema.mutable_metadata()->set_generation(2);
  });
  fixture.RunJobs();
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_pending_observation());
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  // The proof belongs to the generation of the Apply; what comes after belongs to the new one.
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_EQ(fixture.status().phase(), api::phase::kPending);
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Resolve"));
}

TEST(SchemaApplyTest, AManagerThatBuildsAnotherJobLeavesTheRunUnknownAndUnread) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") && !fixture.status().active_operation().job_uid().empty();
  }));
  fixture.RunJobs();
  fixture.configuration.builder_revision = 2;
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_pending_observation());
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_EQ(fixture.status().phase(), api::phase::kInSync);
  EXPECT_FALSE(fixture.status().has_applied()) << "convergence is not attribution";
}

TEST(SchemaApplyTest, LeaseLostAfterTheMarkMakesOutcomeUnknown) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") && !fixture.status().active_operation().job_uid().empty();
  }));
  fixture.env.Edit<api::Lease>(
      fixture.configuration.coordination_namespace,
      rules::LeaseName(fixture.status().target().coordination_digest()),
      [](api::Lease& lease) { lease.mutable_spec()->set_holder_identity(""); });
  fixture.RunJobs();
  fixture.Pass();
  EXPECT_TRUE(fixture.status().active_operation().lease_continuity_lost());
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_pending_observation());
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  EXPECT_FALSE(fixture.status().pending_observation().apply_job_uid().empty());
}

TEST(SchemaApplyTest, ProofRestartsUnattributedAfterLeaseLoss) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] {
    return fixture.status().has_pending_observation() &&
           fixture.status().pending_observation().plan_required();
  }));
  fixture.env.Edit<api::Lease>(
      fixture.configuration.coordination_namespace,
      rules::LeaseName(fixture.status().target().coordination_digest()),
      [](api::Lease& lease) { lease.mutable_spec()->set_holder_identity(""); });
  fixture.Pass();
  EXPECT_FALSE(fixture.status().pending_observation().plan_required());
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_FALSE(fixture.status().has_applied());
}

TEST(SchemaApplyTest, ASecondPodForcesAnUnknownOutcomeEvenDuringTheProof) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kApplySucceeded);
  api::Pod second = fixture.env.At<api::Pod>(
      kNamespace, fixture.status().pending_observation().apply_job_name() + "-0");
  second.mutable_metadata()->set_name("second");
  second.mutable_metadata()->set_uid("uid-second");
  fixture.env.Put(second);
  fixture.Pass();
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  EXPECT_EQ(fixture.status().pending_observation().apply_pod_count(), 2);
}

// keep-the-proofs-realm: an Apply Pod that appears after the proof is claimed delays the proof's
// Job (proof-waits-for-the-executor).
TEST(SchemaApplyTest, AProofReadsNothingWhileAPodOfTheApplyMayRun) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Observe"); }));
  api::Pod second = fixture.env.At<api::Pod>(
      kNamespace, fixture.status().pending_observation().apply_job_name() + "-0");
  second.mutable_metadata()->set_name("second");
  second.mutable_metadata()->set_uid("uid-second");
  second.mutable_status()->set_phase(api::pod_phase::kRunning);
  fixture.env.Put(second);
  for (int pass = 0; pass < 5; ++pass) fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Observe"));
  EXPECT_FALSE(
      fixture.env.Has<api::Job>(kNamespace, fixture.status().active_operation().job_name()));
  second.mutable_status()->set_phase(api::pod_phase::kFailed);
  fixture.env.Put(second);
  EXPECT_TRUE(
      fixture.RunUntil([&] { return fixture.JobsMade(api::runner_operation::kObserve) > 0; }));
}

TEST(SchemaApplyTest, APublicationThatStoppedIsFinishedByTheNextPass) {
  SchemaFixture fixture;
  fixture.Approve();
  fixture.lose_apply_log = true;
  fixture.report = [&](api::FramePayload&) { fixture.declared = false; };
  bool stopped = false;
  fixture.env.refuse = [&](const api::Request& request) {
    if (stopped || request.key.kind != api::Kind::kPtahSchemaPlan ||
        request.subresource != api::Subresource::kStatus) {
      return absl::OkStatus();
    }
    stopped = true;
    return absl::UnavailableError("the process is gone");
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return stopped && fixture.IsSettled(); }));
  EXPECT_TRUE(fixture.status().has_plan());
  EXPECT_EQ(fixture.status().phase(), api::phase::kAwaitingApproval);
}

// What the API server would refuse is never written.
TEST(SchemaApplyTest, AnObservationIsStoredWithinItsBounds) {
  SchemaFixture fixture;
  BeginAt(api::phase::kObserving, fixture);
  fixture.report = [](api::FramePayload& frame) {
    if (frame.operation() != api::runner_operation::kObserve) return;
    for (int finding = 0; finding < 70; ++finding) frame.add_drift_findings();
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kPlanning; }));
  EXPECT_EQ(fixture.status().target().drift_findings_size(), 64);
  EXPECT_TRUE(fixture.status().target().drift_findings_truncated());
}

// docs/lifecycle/objects.md#constants: the webhook would refuse it at every pass.
TEST(SchemaApplyTest, APlanThatIsTooLargeIsAFailedReading) {
  SchemaFixture fixture;
  BeginAt(api::phase::kPlanning, fixture);
  const std::string bytes = api::RenderPlanContent(
      {.dialect = "postgres",
       .destructive = false,
       .privilege_changes = {},
       .statements = std::vector<std::string>(9, std::string(1 << 20, 'x'))});
  fixture.report = [&](api::FramePayload& frame) {
    frame.set_stdout(bytes);
    frame.set_plan_content_digest(api::DigestOf(bytes));
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kFailed; }));
  EXPECT_FALSE(fixture.status().has_plan());
}

// schema-plan-created: equal plans share one object, whichever manager publishes them.
TEST(SchemaApplyTest, AnotherPublishersPlanIsTheSamePlan) {
  SchemaFixture fixture;
  BeginAt(api::phase::kPlanning, fixture);
  fixture.env.refuse = [&](const api::Request& request) {
    if (request.verb == api::Verb::kCreate && request.key.kind == api::Kind::kPtahSchemaPlan &&
        !fixture.env.Has(request.key)) {
      auto earlier = static_cast<const api::PtahSchemaPlan&>(*request.body);
      earlier.mutable_spec()->set_controller_image("an earlier build");
      earlier.mutable_spec()->set_controller_revision("earlier");
      earlier.mutable_spec()->set_runner_image("an earlier runner");
      fixture.env.Put(std::move(earlier));
    }
    return absl::OkStatus();
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_plan(); }));
  EXPECT_EQ(fixture.status().plan().controller_revision(), "earlier");
}

// plan-chunk-created: an existing chunk must contain the plan's bytes.
TEST(SchemaApplyTest, AnotherChunkUnderTheNameIsNotTaken) {
  SchemaFixture fixture;
  BeginAt(api::phase::kPlanning, fixture);
  bool occupied = false;
  fixture.env.refuse = [&](const api::Request& request) {
    if (request.verb == api::Verb::kCreate && request.key.kind == api::Kind::kPtahSchemaPlanChunk &&
        !fixture.env.Has(request.key)) {
      auto other = static_cast<const api::PtahSchemaPlanChunk&>(*request.body);
      other.mutable_spec()->set_data("other statements");
      fixture.env.Put(std::move(other));
      occupied = true;
    }
    return absl::OkStatus();
  };
  EXPECT_FALSE(fixture.RunUntil([&] { return fixture.status().has_plan(); }));
  EXPECT_TRUE(occupied);
}

// docs/lifecycle/objects.md#ptahschemaplan: equal statements for different database states are
// different plans and need separate approvals.
TEST(SchemaApplyTest, PlanIdentityDependsOnObservedState) {
  std::vector<std::string> names;
  for (const char* state : {"one state", "another state"}) {
    SchemaFixture fixture;
    fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.set_interval_seconds(60); });
    fixture.report = [&](api::FramePayload& frame) {
      Pin("artifact", frame);
      frame.set_drift_report_digest(api::DigestOf(state));
    };
    ASSERT_TRUE(fixture.RunUntil([&] {
      return fixture.JobsMade(api::runner_operation::kPlan) == 1 && fixture.IsSettled();
    }));
    ASSERT_TRUE(fixture.status().has_plan());
    names.push_back(fixture.status().plan().name());
  }
  EXPECT_NE(names[0], names[1]);
}

// A later approval does not displace an earlier one.
TEST(SchemaApplyTest, TheOlderOfTwoApprovalsIsTaken) {
  SchemaFixture fixture;
  fixture.Approve("z-first");
  fixture.env.Advance(1'000);
  fixture.Approve("a-second");
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.status().plan().has_approval(); }));
  EXPECT_EQ(fixture.status().plan().approval().name(), "z-first");
}

// retire-a-late-apply.
TEST(SchemaApplyTest, ClaimIsDroppedAfterAThirdOfItsWindow) {
  for (const int64_t left_ms : {1, 0}) {
    SchemaFixture fixture("Always");
    ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
    const std::string id = fixture.status().active_operation().id();
    fixture.env.Advance(fixture.status().active_operation().started_at_ms() + 300'000 -
                        fixture.env.wall_ms - left_ms);
    fixture.Pass();
    EXPECT_EQ(fixture.status().active_operation().id() == id, left_ms > 0);
  }
}

// claim-by-phase: passes before the deadline do not start a refresh.
TEST(SchemaApplyTest, IdleSchemaIsRefreshedAtItsDeadline) {
  SchemaFixture fixture;
  BeginAt(api::phase::kPlanning, fixture);
  fixture.declared = true;
  ASSERT_TRUE(fixture.RunUntil(
      [&] { return fixture.status().phase() == api::phase::kInSync && fixture.IsSettled(); }));
  for (const char* phase : {api::phase::kInSync, api::phase::kBlocked, api::phase::kFailed}) {
    fixture.EditStatus([&](api::PtahSchemaStatus& status) { status.set_phase(phase); });
    const int64_t left_ms = fixture.status().next_reconciliation_time_ms() - fixture.env.wall_ms;
    ASSERT_GT(left_ms, 0) << phase;
    EXPECT_EQ(fixture.Pass().requeue_after_ms, left_ms) << phase;
    fixture.env.wall_ms -= left_ms;  // Undo the fixture's clock advance.
    EXPECT_FALSE(fixture.status().has_active_operation()) << phase;
  }
}

// observedGeneration stays at the applied generation until the proof is settled.
TEST(SchemaApplyTest, EditDuringProofDoesNotAdvanceObservedGeneration) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  const int64_t applied = fixture.status().observed_generation();
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.set_interval_seconds(60); });
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Observe"); }));
  EXPECT_EQ(fixture.status().observed_generation(), applied);
}

// The normal sequence of read-only operations that produces a plan.
TEST(SchemaApplyTest, AnEditedSpecIsResolvedVerifiedObservedAndPlanned) {
  SchemaFixture fixture;
  fixture.env.Edit<api::PtahSchema>(kNamespace, SchemaFixture::kName, [](api::PtahSchema& schema) {
    schema.mutable_metadata()->set_generation(2);
  });
  fixture.report = [&](api::FramePayload& frame) { Pin("artifact", frame); };
  ASSERT_TRUE(fixture.RunUntil(
      [&] { return fixture.JobsMade(api::runner_operation::kPlan) == 1 && fixture.IsSettled(); }));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kResolve), 1);
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kVerify), 1);
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kObserve), 1);
  EXPECT_EQ(fixture.status().phase(), api::phase::kAwaitingApproval);
  EXPECT_EQ(fixture.status().observed_generation(), 2);
  EXPECT_EQ(fixture.failed_passes, 0);
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(SchemaApplyTest, AReadingThatCannotBeReadRunsAgainUnderANewName) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  int broken = 0;
  fixture.report = [&](api::FramePayload& frame) {
    if (frame.operation() == api::runner_operation::kObserve && broken++ == 0) {
      frame.set_coordination_digest(api::DigestOf("elsewhere"));
    }
  };
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kObserve), 2);
}

// Runs the readings that follow a spec edit, with one untrustworthy result.
TEST(SchemaApplyTest, UntrustedReadingIsRetriedBeforeUse) {
  const auto unsure = [](api::FramePayload& frame) { frame.set_uncertain(true); };
  const auto cut = [](api::FramePayload& frame) { frame.mutable_truncation()->set_stdout(true); };
  const auto elsewhere = [](api::FramePayload& frame) {
    frame.set_coordination_digest(api::DigestOf("another realm"));
  };
  const auto of_another = [](api::FramePayload& frame) {
    frame.set_resolved_digest(api::DigestOf("another artifact"));
  };
  const struct {
    const char* operation;
    std::function<void(api::FramePayload&)> change;
  } doubts[] = {
      {api::runner_operation::kResolve, unsure},    {api::runner_operation::kVerify, unsure},
      {api::runner_operation::kObserve, unsure},    {api::runner_operation::kPlan, unsure},
      {api::runner_operation::kObserve, cut},       {api::runner_operation::kPlan, cut},
      {api::runner_operation::kVerify, of_another}, {api::runner_operation::kObserve, elsewhere},
      {api::runner_operation::kPlan, elsewhere},
  };
  for (size_t i = 0; i < std::size(doubts); ++i) {
    SchemaFixture fixture;
    fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.set_interval_seconds(60); });
    int reported = 0;
    fixture.report = [&](api::FramePayload& frame) {
      Pin("artifact", frame);
      if (frame.operation() == doubts[i].operation && reported++ == 0) doubts[i].change(frame);
    };
    EXPECT_TRUE(fixture.RunUntil([&] { return fixture.status().phase() == api::phase::kFailed; }))
        << i;
    EXPECT_EQ(reported, 1) << i;
    ASSERT_TRUE(fixture.RunUntil([&] {
      return fixture.status().phase() == api::phase::kAwaitingApproval && fixture.IsSettled();
    })) << i;
  }
}

// check-a-reading: the policy changed while the Pod read it, and then changed back.
TEST(SchemaApplyTest, VerificationUnderADifferentPolicyIsIgnored) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.set_interval_seconds(60); });
  fixture.report = [&](api::FramePayload& frame) {
    Pin("artifact", frame);
    frame.set_verification_policy_digest(api::DigestOf("another policy"));
  };
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.JobsMade(api::runner_operation::kVerify) == 2; }));
  EXPECT_FALSE(fixture.status().source().verified());
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kObserve), 0);
}

// status.applied refers to one artifact.
TEST(SchemaApplyTest, NewArtifactClearsTheAppliedRecord) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.set_interval_seconds(60); });
  fixture.report = [&](api::FramePayload& frame) { Pin("another artifact", frame); };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.HasClaim("Verify"); }));
  EXPECT_FALSE(fixture.status().has_applied());
}

// read-a-schema-run: the flag alone is enough.
TEST(SchemaApplyTest, UncertainSuccessIsUnknown) {
  SchemaFixture fixture;
  fixture.Approve();
  fixture.report = [](api::FramePayload& frame) {
    frame.set_uncertain(frame.operation() == api::runner_operation::kApply);
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
}

// hold-back-the-plan. Normally publication already sets Blocked; this checks that a wrong phase
// cannot bypass the policy.
TEST(SchemaApplyTest, PlanForbiddenByPolicyIsBlockedInAnyPhase) {
  const auto reason = [](const SchemaFixture& fixture) -> std::string {
    for (const api::Condition& condition : fixture.status().conditions()) {
      if (condition.type() == api::condition::kReady) return condition.reason();
    }
    return "";
  };
  SchemaFixture never("Never");
  never.EditStatus(
      [](api::PtahSchemaStatus& status) { status.set_phase(api::phase::kReadyToApply); });
  never.Pass();
  EXPECT_EQ(never.status().phase(), api::phase::kBlocked);
  EXPECT_EQ(reason(never), "PolicyNeverApplies");
  EXPECT_TRUE(never.Followed("hold-back-the-plan"));
  SchemaFixture destructive("Always");
  destructive.EditStatus([](api::PtahSchemaStatus& status) {
    status.set_phase(api::phase::kReadyToApply);
    status.mutable_plan()->set_destructive(true);
  });
  destructive.Pass();
  EXPECT_EQ(destructive.status().phase(), api::phase::kBlocked);
  EXPECT_EQ(reason(destructive), "DestructivePlanNotAllowed");
}

TEST(SchemaApplyTest, RuleIsJournaledWhereItDecides) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
  EXPECT_TRUE(fixture.Followed("claim-the-apply"));
  for (const char* rule : {"drop-an-outdated-plan", "drop-a-plan-of-another-policy",
                           "hold-back-the-plan", "check-the-approval-again"}) {
    EXPECT_FALSE(fixture.Followed(rule)) << rule;
  }
}

TEST(SchemaApplyTest, ARefusedVerificationIsBlockedAndNothingIsPlanned) {
  SchemaFixture fixture;
  fixture.EditSpec([](api::PtahSchemaSpec& spec) { spec.set_interval_seconds(60); });
  fixture.report = [&](api::FramePayload& frame) {
    Pin("artifact", frame);
    if (frame.operation() == api::runner_operation::kVerify) {
      frame.mutable_error()->set_code("VerificationRefused");
    }
  };
  ASSERT_TRUE(fixture.RunUntil(
      [&] { return fixture.status().phase() == api::phase::kBlocked && fixture.IsSettled(); }));
  EXPECT_TRUE(fixture.Followed("record-a-refused-artifact"));
  EXPECT_FALSE(fixture.status().source().verified());
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kVerify), 1)
      << "a refusal is a result and must not be retried";
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kObserve), 0);
  for (const api::Condition& condition : fixture.status().conditions()) {
    if (condition.type() != api::condition::kApprovalRequired) continue;
    EXPECT_EQ(condition.status(), api::condition_status::kFalse);
  }
}

TEST(SchemaApplyTest, AProofWhosePlanAProtectedTableRefusesIsSettledUnattributed) {
  SchemaFixture fixture;
  fixture.Approve();
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  fixture.report = [&](api::FramePayload& frame) {
    if (frame.operation() != api::runner_operation::kPlan) return;
    frame.clear_plan_outcome();
    frame.mutable_error()->set_code("ProtectedTable");
  };
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
  EXPECT_EQ(fixture.JobsMade(api::runner_operation::kPlan), 1);
  EXPECT_EQ(fixture.status().phase(), api::phase::kBlocked);
  EXPECT_FALSE(fixture.status().has_applied());
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_TRUE(fixture.RealmIsFree());
}

TEST(SchemaApplyTest, AnApprovalThatDiffersInOneThingIsNotTakenAndGoesStale) {
  using Spec = api::PtahSchemaApprovalSpec;
  void (*const changes[])(Spec&) = {[](Spec& spec) { spec.mutable_schema_ref()->set_uid("other"); },
                                    [](Spec& spec) { spec.mutable_plan_ref()->set_name("other"); },
                                    [](Spec& spec) { spec.mutable_plan_ref()->set_uid("other"); },
                                    [](Spec& spec) { spec.set_plan_fingerprint("other"); },
                                    [](Spec& spec) { spec.clear_plan_fingerprint(); },
                                    [](Spec& spec) { spec.mutable_approver()->clear_username(); },
                                    [](Spec& spec) { spec.clear_approved_at_ms(); },
                                    [](Spec& spec) { spec.clear_mutation_request_uid(); }};
  int number = 0;
  for (const auto& change : changes) {
    SCOPED_TRACE(number++);
    SchemaFixture fixture;
    fixture.Approve();
    fixture.env.Edit<api::PtahSchemaApproval>(
        kNamespace, SchemaFixture::kApproval,
        [&](api::PtahSchemaApproval& approval) { change(*approval.mutable_spec()); });
    fixture.Pass();
    EXPECT_FALSE(fixture.status().plan().has_approval());
    EXPECT_TRUE(fixture.ApprovalIs(api::condition::kStale));
  }
}

// drop-a-plan-of-another-policy: the policy changes after notice-a-moved-policy has checked it.
TEST(SchemaApplyTest, APolicyThatMovesWithinThePassLetsNothingBeClaimed) {
  SchemaFixture fixture("Always");
  const std::string policy = fixture.schema().spec().desired().verification_policy_from().name();
  int reads = 0;
  fixture.env.refuse_read = [&](const api::Key& key) {
    if (key.kind == api::Kind::kConfigMap && key.name == policy && ++reads == 2) {
      fixture.env.Edit<api::ConfigMap>(kNamespace, policy, [](api::ConfigMap& config) {
        for (auto& [name, text] : *config.mutable_data()) text += "more";
      });
    }
    return absl::OkStatus();
  };
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("drop-a-plan-of-another-policy"));
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().has_plan());
}

TEST(SchemaApplyTest, PlanWithoutAnOutcomeIsRetried) {
  SchemaFixture fixture;
  BeginAt(api::phase::kPlanning, fixture);
  fixture.report = [](api::FramePayload& frame) { frame.clear_plan_outcome(); };
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.JobsMade(api::runner_operation::kPlan) == 2; }));
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_NE(fixture.status().phase(), api::phase::kInSync);
}

TEST(SchemaApplyTest, AcceptsPolicyInBinaryData) {
  SchemaFixture fixture("Always");
  const std::string policy = fixture.schema().spec().desired().verification_policy_from().name();
  fixture.env.Edit<api::ConfigMap>(kNamespace, policy, [](api::ConfigMap& config) {
    for (const auto& [key, text] : config.data()) (*config.mutable_binary_data())[key] = text;
    config.clear_data();
  });
  EXPECT_TRUE(fixture.PassUntil([&] { return fixture.HasClaim("Apply"); }));
}

// docs/lifecycle/objects.md#pending-observation, pod-evidence-only-grows: a Pod that is gone is
// counted as its Job counts it.
TEST(SchemaApplyTest, DeletedPodIsCounted) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string job = fixture.status().active_operation().job_name();
  fixture.RunJobs();
  fixture.env.Edit<api::Job>(kNamespace, job, [](api::Job& ended) {
    ended.mutable_status()->set_failed(1);
    ended.mutable_status()->set_succeeded(1);
  });
  fixture.Pass();
  EXPECT_EQ(fixture.status().pending_observation().outcome(), api::proof_outcome::kOutcomeUnknown);
  EXPECT_EQ(fixture.status().pending_observation().apply_pod_count(), 2);
}

// account-for-a-schema-run, job-cleanup-set: a TTL error must end the pass, because the Job is
// never revisited once its outcome is stored.
TEST(SchemaApplyTest, AnApplyIsNotAccountedBeforeItsJobHasItsCleanupTtl) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string job = fixture.status().active_operation().job_name();
  fixture.RunJobs();
  fixture.env.refuse = [](const api::Request& request) {
    return request.key.kind == api::Kind::kJob ? absl::UnavailableError("later") : absl::OkStatus();
  };
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_TRUE(fixture.HasClaim("Apply"));
  fixture.env.refuse = nullptr;
  fixture.Pass();
  EXPECT_TRUE(fixture.status().has_pending_observation());
  EXPECT_EQ(fixture.env.At<api::Job>(kNamespace, job).spec().ttl_seconds_after_finished(), 300);
}

// docs/lifecycle/objects.md#pending-observation: a proof that disagrees with its plan could never
// be completed.
TEST(SchemaApplyTest, NoProofIsMadeOfAPlanOfAnotherDatabase) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_plan()->set_target_identity_digest(api::DigestOf("another database"));
  });
  fixture.RunJobs();
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_TRUE(fixture.HasClaim("Apply"));
}

// docs/lifecycle/objects.md#pending-observation: dispatchedBy is copied from the Job, which may be
// deleted before the proof is settled.
TEST(SchemaApplyTest, AppliedRecordIdentifiesTheDispatchingManager) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(
      fixture.RunUntil([&] { return fixture.status().has_applied() && fixture.IsSettled(); }));
  EXPECT_EQ(fixture.status().applied().dispatched_by().controller_revision(),
            fixture.configuration.controller_revision);
}

// account-for-a-run-without-its-job: the realm first, and nothing is recorded while another holds
// it.
TEST(SchemaApplyTest, NothingIsRecordedOfALostRunWhileAnotherHoldsTheRealm) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.RivalTakesRealm();
  fixture.env.Erase<api::Job>(kNamespace, fixture.status().active_operation().job_name());
  fixture.Pass();
  EXPECT_TRUE(fixture.HasClaim("Apply"));
  EXPECT_FALSE(fixture.status().has_pending_observation());
}

// Unlike a missing Job, a replaced one skips give-the-create-time, which also takes the realm.
TEST(SchemaApplyTest, NothingIsRecordedOfAReplacedJobWhileAnotherHoldsTheRealm) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  fixture.RivalTakesRealm();
  fixture.env.Edit<api::Job>(kNamespace, fixture.status().active_operation().job_name(),
                             [](api::Job& job) { job.mutable_metadata()->set_uid("replacement"); });
  fixture.Pass();
  EXPECT_TRUE(fixture.Followed("account-for-a-run-without-its-job"));
  EXPECT_TRUE(fixture.HasClaim("Apply"));
  EXPECT_FALSE(fixture.status().has_pending_observation());
}

// account-for-a-lost-lease: a TTL that the webhook would refuse would fail every pass.
TEST(SchemaApplyTest, ALostRealmPutsNoTtlOnAJobThatIsNotTheClaimsAnyMore) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunToRecordedApply());
  const std::string job = fixture.status().active_operation().job_name();
  fixture.env.Edit<api::Job>(kNamespace, job, [](api::Job& live) {
    (*live.mutable_metadata()->mutable_annotations())[api::annotation::kOperationId] = "other";
  });
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_lease_continuity_lost(true);
  });
  fixture.Pass();
  EXPECT_TRUE(fixture.status().has_pending_observation());
  EXPECT_FALSE(fixture.env.At<api::Job>(kNamespace, job).spec().has_ttl_seconds_after_finished());
}

// docs/lifecycle/objects.md#pending-observation: renewals use the record's duration, and not the
// spec's.
TEST(SchemaApplyTest, AProofRenewsItsRealmForAsLongAsItWasTaken) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.RunUntil([&] { return fixture.status().has_pending_observation(); }));
  const int64_t taken_seconds = fixture.lease().spec().lease_duration_seconds();
  fixture.EditSpec(
      [](api::PtahSchemaSpec& spec) { spec.mutable_execution()->set_active_deadline_seconds(30); });
  fixture.Pass();
  EXPECT_EQ(fixture.lease().spec().lease_duration_seconds(), taken_seconds);
}

// wait-out-the-apply: the controller checks the Pods and renews the Lease while it waits.
TEST(SchemaApplyTest, ProofPollsEveryFiveSecondsUntilObserveAfter) {
  SchemaFixture fixture("Always");
  ASSERT_TRUE(fixture.PassUntil([&] {
    return fixture.HasClaim("Apply") &&
           fixture.status().active_operation().has_admission_snapshot();
  }));
  fixture.EditStatus([](api::PtahSchemaStatus& status) {
    status.mutable_active_operation()->set_dispatch_started(true);
  });
  fixture.Pass();
  fixture.env.Advance(api::Timing{}.create_window_ms);
  fixture.Pass();
  ASSERT_GT(fixture.status().pending_observation().observe_after_ms(), fixture.env.wall_ms + 5'000);
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 5'000);
}

}  // namespace
}  // namespace lifecycle::schema
