// Tests each stage of a migration's Apply, using MemoryEnv with the operator's admission webhook.

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lifecycle/admission/operator_admission.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/migration/unresolved_copy.h"
#include "lifecycle/testing/migration_fixture.h"

namespace lifecycle::migration {
namespace {

using api::phase::kAwaitingApproval;
using api::phase::kBlocked;
using api::phase::kInSync;
using api::phase::kPending;
using api::phase::kPlanning;
using api::phase::kVerifyingHistory;

class MigrationApplyTest : public ::testing::Test {
 protected:
  MigrationFixture& Given(const std::string& policy) {
    fixture_ = std::make_unique<MigrationFixture>(policy);
    fixture_->store.admission = &webhook_;
    return *fixture_;
  }

  // Ends a run with the given outcome and at most one file applied, then starts the next reading's
  // Job.
  MigrationFixture& GivenAReadingAfter(const std::string& outcome, const std::string& policy) {
    MigrationFixture& fixture = Given(policy);
    fixture.PassUntilRecorded();
    fixture.EndJobWithFrame(fixture.RunFrame(outcome, {3}));
    fixture.Pass();
    fixture.PassUntilClaimed("History");
    fixture.PassUntilRecorded();
    return fixture;
  }

  // Runs until a Verify is claimed but not dispatched.
  MigrationFixture& GivenAVerify() {
    MigrationFixture& fixture = Given("Always");
    fixture.EditMigration([](api::PtahMigration& migration) {
      migration.mutable_status()->set_phase(api::phase::kVerifying);
      migration.mutable_status()->clear_plan();
    });
    fixture.PassUntilClaimed("Verify");
    return fixture;
  }

  // Makes the given write fail once.
  void FailOnce(api::Verb verb, api::Kind kind, const api::ApiError& error) {
    fixture_->store.refuse = [this, verb, kind, error](const api::Request& request) {
      if (request.verb != verb || request.key.kind != kind) return absl::OkStatus();
      const absl::Status response = api::ToStatus(error);
      fixture_->store.refuse = nullptr;  // Destroys this lambda and its captures.
      return response;
    };
  }

  // The position of the first write that contains `text`; -1 when there is none.
  int Wrote(const std::string& text) const {
    const auto& writes = fixture_->store.changes();
    const auto found = std::find_if(writes.begin(), writes.end(), [&](const std::string& write) {
      return write.find(text) != std::string::npos;
    });
    return found == writes.end() ? -1 : static_cast<int>(found - writes.begin());
  }

  const api::Lease& Lease() const {
    for (const api::AnyStored& lease : fixture_->store.List(api::Kind::kLease, "")) {
      return static_cast<const api::Lease&>(*lease.object);
    }
    ADD_FAILURE() << "no Lease";
    static const api::Lease* const kNone = new api::Lease();
    return *kNone;
  }

  bool HasCopy() const {
    return fixture_->migration().metadata().annotations().count(api::annotation::kUnresolvedRun) >
           0;
  }

  static bool IsConsumed(const api::PtahMigrationApproval& approval) {
    for (const api::Condition& condition : approval.status().conditions()) {
      if (condition.type() == "Consumed") return condition.status() == "True";
    }
    return false;
  }

  admission::OperatorAdmission webhook_{api::DefaultConfiguration()};
  std::unique_ptr<MigrationFixture> fixture_;
};

// Describes a run that applied two files.
api::TerminationSummary SummaryOf(const MigrationFixture& fixture) {
  api::TerminationSummary summary;
  summary.set_protocol_version(fixture.configuration.runner_protocol_version);
  summary.set_operation("migration-apply");
  summary.set_operation_id(fixture.claim().id());
  summary.set_frame_digest(TestDigest('f'));
  summary.set_mutation_started(true);
  summary.set_coordination_digest(fixture.claim().coordination_digest());
  summary.set_target_identity_digest(TestDigest('d'));
  summary.mutable_migration()->set_outcome("applied");
  summary.mutable_migration()->set_applied_count(2);
  summary.mutable_migration()->set_first_applied(3);
  summary.mutable_migration()->set_last_applied(4);
  return summary;
}

TEST_F(MigrationApplyTest, AnApprovedApplyMakesItsWritesInTheOrderOfThePage) {
  MigrationFixture& fixture = Given("OnApproval");
  int passes = 0;
  while (!fixture.status().has_active_operation() || fixture.claim().job_uid().empty()) {
    fixture.Pass();
    ++passes;
  }
  EXPECT_EQ(passes, 4);  // dispatch-over-four-passes
  std::vector<std::string> order;
  for (const char* text : {"metadata.finalizers", "status.activeOperation", "create lease",
                           "activeOperation.leaseEpoch", "admissionSnapshot", "approval/ok",
                           "dispatchStarted", "create job", "activeOperation.jobUID"}) {
    ASSERT_GE(Wrote(text), 0) << text << ::testing::PrintToString(fixture.store.changes());
    order.push_back(text);
  }
  std::vector<std::string> sorted = order;
  std::stable_sort(sorted.begin(), sorted.end(),
                   [this](const auto& a, const auto& b) { return Wrote(a) < Wrote(b); });
  EXPECT_EQ(sorted, order) << ::testing::PrintToString(fixture.store.changes());
  EXPECT_TRUE(IsConsumed(fixture.approval()));
  EXPECT_EQ(fixture.claim().approval_ref().uid(), "ok-uid");
}

TEST_F(MigrationApplyTest, ASuccessfulRunIsAccountedReleasedAndReadBack) {
  MigrationFixture& fixture = Given("OnApproval");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 0);
  EXPECT_EQ(fixture.status().last_run().outcome(), "Applied");
  EXPECT_EQ(fixture.status().last_run().applied_versions_size(), 2);
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_FALSE(fixture.status().has_unresolved_run());
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_EQ(fixture.status().phase(), kVerifyingHistory);
  EXPECT_EQ(Lease().spec().holder_identity(), "");
  // The TTL before the outcome, and the release after it.
  EXPECT_LT(Wrote("ttlSecondsAfterFinished"), Wrote("status.lastRun"));
  EXPECT_NE(fixture.store.changes()[Wrote("status.lastRun") + 1].find("update lease/"),
            std::string::npos);

  fixture.PassUntilClaimed("History");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.HistoryFrame({}));
  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.default_interval_ms);
  EXPECT_EQ(fixture.status().phase(), kInSync);
  EXPECT_EQ(fixture.status().history().pending_count(), 0);
  fixture.Pass();
  EXPECT_EQ(fixture.migration().metadata().finalizers_size(), 0);
}

TEST_F(MigrationApplyTest, UnderAlwaysNoApprovalIsAskedFor) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  EXPECT_FALSE(fixture.claim().has_approval_ref());
}

TEST_F(MigrationApplyTest, UnderNeverAPlanWaits) {
  MigrationFixture& fixture = Given("Never");
  const api::PassResult result = fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_TRUE(result.requeue_after_ms && *result.requeue_after_ms > 0);
}

TEST_F(MigrationApplyTest, WithoutAnApprovalThePlanWaitsForOne) {
  MigrationFixture& fixture = Given("OnApproval");
  fixture.store.Remove({api::Kind::kPtahMigrationApproval, "app", "ok"});
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 600'000);
  EXPECT_EQ(fixture.status().phase(), kAwaitingApproval);
  EXPECT_TRUE(fixture.store.changes().empty());
}

TEST_F(MigrationApplyTest, AConsumedApprovalAuthorizesNoSecondClaim) {
  MigrationFixture& fixture = Given("OnApproval");
  api::PtahMigrationApproval spent = fixture.approval();
  api::Condition* condition = spent.mutable_status()->add_conditions();
  condition->set_type("Consumed");
  condition->set_status("True");
  fixture.store.Put(spent);
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
}

TEST_F(MigrationApplyTest, CreateWithoutAResponseIsAnUnknownOutcome) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilClaimed("Apply");
  FailOnce(api::Verb::kCreate, api::Kind::kJob, {504, "Timeout", "no response"});
  // The controller waits a minute for the Job to appear.
  for (int i = 0; i < 12 && !fixture.status().has_unresolved_run(); ++i) {
    fixture.Pass();
    fixture.store.Advance(10'000);
  }
  ASSERT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
  EXPECT_EQ(fixture.status().unresolved_run().job_uid(), "");
  EXPECT_EQ(fixture.status().unresolved_run().job_name(), "");
  EXPECT_EQ(fixture.status().unresolved_run().target_identity_digest(), TestDigest('d'));
  EXPECT_EQ(fixture.status().phase(), kBlocked);
  EXPECT_TRUE(HasCopy());
  // A delayed create may still be stored, so the Lease is left to expire.
  EXPECT_NE(Lease().spec().holder_identity(), "");
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_LT(Wrote("metadata.annotations"), Wrote("status.unresolvedRun"));
}

TEST_F(MigrationApplyTest, ARefusedCreateWithdrawsTheMarkAndIsMadeAgainUnderTheSpentApproval) {
  MigrationFixture& fixture = Given("OnApproval");
  fixture.PassUntilClaimed("Apply");
  FailOnce(api::Verb::kCreate, api::Kind::kJob, {403, "Forbidden", "not now"});
  api::PassResult result;
  for (int i = 0; i < 5; ++i) {
    result = fixture.Pass();
    if (!result.status.ok()) break;
  }
  EXPECT_FALSE(result.status.ok());
  EXPECT_FALSE(fixture.claim().dispatch_started());
  EXPECT_TRUE(IsConsumed(fixture.approval()));
  const std::string id = fixture.claim().id();
  fixture.PassUntilRecorded();
  EXPECT_EQ(fixture.claim().id(), id);
}

TEST_F(MigrationApplyTest, AMarkedClaimWithoutAJobIsNeverDispatchedAgain) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.store.Remove({api::Kind::kJob, "app", fixture.claim().job_name()});
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  const size_t before = fixture.store.changes().size();
  for (int pass = 0; pass < 12 && !fixture.status().has_unresolved_run(); ++pass) {
    fixture.Pass();
    fixture.store.Advance(10'000);
  }
  EXPECT_TRUE(fixture.status().has_unresolved_run());
  for (size_t i = before; i < fixture.store.changes().size(); ++i) {
    EXPECT_EQ(fixture.store.changes()[i].find("create job"), std::string::npos);
  }
}

TEST_F(MigrationApplyTest, AJobWhoseUidWasNotRecordedIsAdopted) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  const std::string uid = fixture.claim().job_uid();
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.supervision_poll_ms);
  EXPECT_EQ(fixture.claim().job_uid(), uid);
  EXPECT_FALSE(fixture.status().has_unresolved_run());
}

TEST_F(MigrationApplyTest, AJobThatIsNotTheClaimsIsNeitherAdoptedNorTouched) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::Job other = fixture.job();
  other.mutable_spec()->set_backoff_limit(3);
  fixture.store.Put(other);
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_unresolved_run());
  // The record names the Job that was found. It still runs, so the Lease is left to expire.
  EXPECT_EQ(fixture.status().unresolved_run().job_uid(), other.metadata().uid());
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_NE(Lease().spec().holder_identity(), "");
  EXPECT_EQ(Wrote("ttlSecondsAfterFinished"), -1);
}

// confirm-the-job: the stored Job differs from the one that the webhook admitted.
TEST_F(MigrationApplyTest, JobThatFailsReadBackIsNamedInTheRecord) {
  MigrationFixture& fixture = Given("Always");
  fixture.store.after_write = [&](const api::Request& request) {
    if (request.verb != api::Verb::kCreate || request.key.kind != api::Kind::kJob) return;
    api::Job other = fixture.job();
    other.mutable_spec()->set_backoff_limit(3);
    fixture.store.Put(other);
  };
  const std::string name = [&] {
    fixture.PassUntilClaimed("Apply");
    return fixture.claim().job_name();
  }();
  for (int pass = 0; pass < 5 && !fixture.status().has_unresolved_run(); ++pass) fixture.Pass();
  ASSERT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().unresolved_run().job_uid(),
            fixture.store.At<api::Job>("app", name).metadata().uid());
}

// A partial manager identity would make the copy unreadable and block the migration permanently.
TEST_F(MigrationApplyTest, IncompleteManagerIdentityIsNotRecorded) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::Job other = fixture.job();
  other.mutable_spec()->mutable_template_()->mutable_metadata()->mutable_annotations()->erase(
      api::annotation::kControllerRevision);
  fixture.store.Put(other);
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
  });
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().unresolved_run().job_uid(), other.metadata().uid());
  EXPECT_FALSE(fixture.status().unresolved_run().has_dispatched_by());
}

// create-the-job, confirm-the-job: a stored Job counts as created even if it is deleted
// immediately.
TEST_F(MigrationApplyTest, AJobThatIsGoneAtItsReadBackIsNotMadeAgain) {
  MigrationFixture& fixture = Given("Always");
  int made = 0;
  fixture.store.after_write = [&](const api::Request& request) {
    if (request.verb != api::Verb::kCreate || request.key.kind != api::Kind::kJob) return;
    if (request.key.name != fixture.claim().job_name() || fixture.claim().type() != "Apply") return;
    ++made;
    fixture.store.Remove(request.key);
  };
  for (int pass = 0; pass < 24 && !fixture.status().has_unresolved_run(); ++pass) {
    fixture.Pass();
    fixture.store.Advance(10'000);
  }
  EXPECT_EQ(made, 1);
  EXPECT_TRUE(fixture.status().has_unresolved_run());
}

// decide-on-a-migration-plan: a third-party finalizer can keep a deleted plan indefinitely.
TEST_F(MigrationApplyTest, APlanThatIsBeingDeletedIsNotRun) {
  MigrationFixture& fixture = Given("Always");
  fixture.store.Edit<api::PtahMigrationPlan>(
      "app", fixture.plan_name,
      [](api::PtahMigrationPlan& plan) { plan.mutable_metadata()->set_deletion_timestamp_ms(1); });
  for (int pass = 0; pass < 6; ++pass) {
    fixture.Pass();
    EXPECT_NE(fixture.claim().type(), "Apply");
  }
}

TEST_F(MigrationApplyTest, APlanDeletedWhileItRunsLeavesTheRunUnknown) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.store.Remove({api::Kind::kPtahMigrationPlan, "app", fixture.plan_name});
  fixture.Pass();
  EXPECT_TRUE(fixture.status().has_unresolved_run());
}

TEST_F(MigrationApplyTest, AManagerThatBuildsAnotherJobLeavesTheRunUnknownAndUnread) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  fixture.configuration.builder_revision = 2;
  fixture.Pass();
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
  EXPECT_FALSE(fixture.status().has_active_operation());
}

TEST_F(MigrationApplyTest, AnApprovalThatIsGoneRetiresTheClaimAndThePlanWaits) {
  MigrationFixture& fixture = Given("OnApproval");
  fixture.PassUntilClaimed("Apply");
  fixture.store.Remove({api::Kind::kPtahMigrationApproval, "app", "ok"});
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_TRUE(fixture.status().has_plan());
  EXPECT_EQ(fixture.status().phase(), kAwaitingApproval);
  // authorization-needs-no-realm: the Lease was only fenced, and never taken.
  EXPECT_EQ(Lease().spec().acquire_time_ms(), 0);
}

TEST_F(MigrationApplyTest, APlanRepublishedUnderItsNameDropsTheClaimAndThePlan) {
  MigrationFixture& fixture = Given("OnApproval");
  fixture.PassUntilClaimed("Apply");
  api::PtahMigrationPlan again = fixture.store.At<api::PtahMigrationPlan>("app", fixture.plan_name);
  again.mutable_metadata()->set_uid("plan-uid-2");
  fixture.store.Put(again);
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_EQ(fixture.status().phase(), kPending);
  EXPECT_FALSE(IsConsumed(fixture.approval()));
}

TEST_F(MigrationApplyTest, ChangedPolicyMarksApprovalsStaleThenDropsThePlan) {
  MigrationFixture& fixture = Given("OnApproval");
  api::ConfigMap policy = fixture.store.At<api::ConfigMap>("app", "policy");
  policy.mutable_metadata()->set_uid("policy-uid-2");
  fixture.store.Put(policy);
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_EQ(fixture.status().phase(), kPending);
  ASSERT_EQ(fixture.store.changes().size(), 2u);
  EXPECT_NE(fixture.store.changes()[1].find("status.plan"), std::string::npos);
}

TEST_F(MigrationApplyTest, APlanTheHistoryNoLongerSupportsIsDropped) {
  MigrationFixture& fixture = Given("Always");
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_history()->set_fingerprint(TestDigest('9'));
  });
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_plan());
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_EQ(fixture.status().phase(), kPending);
}

// Status may hold a new database's history and the old database's plan. Equal histories have equal
// fingerprints, so the target must be compared too.
TEST_F(MigrationApplyTest, APlanOfAnotherDatabaseThanTheHistoryIsDropped) {
  MigrationFixture& fixture = Given("Always");
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_history()->set_target_identity_digest(TestDigest('f'));
  });
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_FALSE(fixture.status().has_plan());
}

TEST_F(MigrationApplyTest, TheClaimNamesTheApprovedPlanAndItsApproval) {
  MigrationFixture& fixture = Given("OnApproval");
  const std::string uid = fixture.status().plan().uid();
  fixture.PassUntilClaimed("Apply");
  EXPECT_EQ(fixture.claim().plan_ref().name(), fixture.plan_name);
  EXPECT_EQ(fixture.claim().plan_ref().uid(), uid);
  EXPECT_EQ(fixture.claim().approval_ref().name(), "ok");
  EXPECT_EQ(fixture.claim().approval_ref().uid(), "ok-uid");
}

TEST_F(MigrationApplyTest, AnUncertainRunKeepsTheRealmWhileItsPodMayRun) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  const std::string job = fixture.claim().job_name();
  fixture.EndJob(false, "");
  api::Pod pod = fixture.store.At<api::Pod>("app", job + "-0");
  pod.mutable_status()->set_phase(api::pod_phase::kRunning);
  fixture.store.Put(pod);
  fixture.store.Remove({api::Kind::kJob, "app", job});
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_NE(Lease().spec().holder_identity(), "");
}

TEST_F(MigrationApplyTest, AClaimPastItsDispatchDeadlineIsDiscardedAndThePlanStays) {
  MigrationFixture& fixture = Given("OnApproval");
  fixture.PassUntilClaimed("Apply");
  fixture.store.wall_ms = fixture.claim().dispatch_not_after_ms();
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_TRUE(fixture.status().has_plan());
  EXPECT_EQ(fixture.status().phase(), kAwaitingApproval);
}

TEST_F(MigrationApplyTest, AContestedRealmIsWaitedForWithinFiveSeconds) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilClaimed("Apply");
  fixture.Pass();  // Takes the Lease.
  api::Lease rival = Lease();
  rival.mutable_spec()->set_holder_identity("ptah-h-rival");
  fixture.store.Put(rival);
  const size_t writes = fixture.store.changes().size();
  for (int pass = 0; pass < 2; ++pass) {
    EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.contention_max_ms);
    EXPECT_EQ(fixture.store.changes().size(), writes + 1) << "only the first pass reports the wait";
  }
}

TEST_F(MigrationApplyTest, LeaseLostDuringARunMakesOutcomeUnknown) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::Lease other = Lease();
  (*other.mutable_metadata()->mutable_annotations())[api::annotation::kLeaseEpoch] =
      "v1-" + std::string(32, 'e');
  fixture.store.Put(other);
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  fixture.Pass();
  EXPECT_TRUE(fixture.claim().lease_continuity_lost());
  fixture.Pass();
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
}

TEST_F(MigrationApplyTest, APartialRunBlocksUntilAReadingOfItsDatabaseSettlesIt) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  const std::string operation = fixture.claim().id();
  fixture.EndJobWithFrame(fixture.RunFrame("partial", {3}));
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Partial");
  EXPECT_EQ(fixture.status().unresolved_run().operation_id(), operation);
  EXPECT_TRUE(HasCopy());
  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.default_interval_ms);
  // A reading that leaves something pending settles nothing.
  fixture.RunReadings({4});
  EXPECT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().phase(), kBlocked);
  EXPECT_FALSE(fixture.status().has_plan());
  // A reading with nothing pending settles it, and clears the details of any earlier
  // acknowledgment.
  fixture.EditMigration([](api::PtahMigration& migration) {
    api::ResolvedRun& earlier = *migration.mutable_status()->mutable_resolved_run();
    earlier.set_resolution(api::resolution::kAcknowledged);
    earlier.mutable_acknowledgment_ref()->set_uid("an acknowledgment");
  });
  fixture.RunReadings({});
  EXPECT_FALSE(fixture.status().has_unresolved_run());
  EXPECT_FALSE(fixture.status().resolved_run().has_acknowledgment_ref());
  EXPECT_EQ(fixture.status().resolved_run().outcome(), "Partial");
  EXPECT_EQ(fixture.status().resolved_run().operation_id(), operation);
  EXPECT_EQ(fixture.status().resolved_run().resolution(), "HistoryRead");
  EXPECT_EQ(fixture.status().phase(), kInSync);
  EXPECT_FALSE(HasCopy());
}

TEST_F(MigrationApplyTest, HistoryOfAnotherDatabaseDoesNotSettleARun) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("partial", {3});
  frame.set_target_identity_digest(TestDigest('e'));
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "another database",
                      fixture.status().last_run().message());
  fixture.RunReadings({});
  ASSERT_EQ(fixture.status().history().pending_count(), 0);
  EXPECT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().phase(), kBlocked);
}

TEST_F(MigrationApplyTest, ARunInAnotherDatabaseIsUnknownAndNamesTheDatabaseItReported) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("applied", {3, 4});
  frame.set_target_identity_digest(TestDigest('e'));
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  ASSERT_TRUE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().unresolved_run().target_identity_digest(), TestDigest('e'));
}

TEST_F(MigrationApplyTest, ARunInAnotherRealmIsUnknown) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("applied", {3, 4});
  frame.set_coordination_digest(TestDigest('e'));
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
}

// The Job is stored but the response is lost. The controller writes the copy and crashes before the
// status patch. The next pass adopts the Job and reads a successful result.
TEST_F(MigrationApplyTest, ALeftOverCopyOfARunThatIsAccountedGoesBeforeTheAccount) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::UnresolvedRun left_over;
  left_over.set_outcome("Unknown");
  left_over.set_operation_id(fixture.claim().id());
  *left_over.mutable_plan_ref() = fixture.claim().plan_ref();
  left_over.set_recorded_at_ms(1);
  fixture.EditMigration([&](api::PtahMigration& migration) {
    migration.mutable_status()->mutable_active_operation()->clear_job_uid();
    (*migration.mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] =
        WriteCopy(left_over);
  });
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  fixture.store.ForgetWrites();
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().outcome(), "Applied");
  EXPECT_FALSE(HasCopy());
  ASSERT_GE(Wrote("metadata.annotations"), 0);
  EXPECT_LT(Wrote("metadata.annotations"), Wrote("status.lastRun"));
}

TEST_F(MigrationApplyTest, AFailedRunLeavesNoRecordAndIsResolvedAgainAfterAWait) {
  for (const char* policy : {"Always", "OnApproval"}) {
    SCOPED_TRACE(policy);
    MigrationFixture fixture(policy);
    fixture.PassUntilRecorded();
    fixture.EndJobWithFrame(fixture.RunFrame("failed", {}));
    EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.default_failure_retry_ms);
    EXPECT_EQ(fixture.status().last_run().outcome(), "Failed");
    EXPECT_NE(fixture.status().last_run().message(), "");
    EXPECT_FALSE(fixture.status().has_unresolved_run());
    fixture.Pass();
    EXPECT_FALSE(fixture.status().has_active_operation());
    fixture.store.Advance(fixture.timing.default_failure_retry_ms);
    fixture.Pass();
    EXPECT_EQ(fixture.claim().type(), "Resolve");
  }
}

TEST_F(MigrationApplyTest, AClaimClearsTheDeadlineOfTheLastRefresh) {
  MigrationFixture& fixture = Given("Always");
  ASSERT_NE(fixture.status().next_reconciliation_time_ms(), 0);
  fixture.PassUntilRecorded();
  EXPECT_EQ(fixture.status().next_reconciliation_time_ms(), 0);
}

TEST_F(MigrationApplyTest, AnEditEndsTheWaitAfterAFailedRun) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.RunFrame("failed", {}));
  fixture.Pass();
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_metadata()->set_generation(migration.metadata().generation() + 1);
  });
  fixture.Pass();
  EXPECT_EQ(fixture.claim().type(), "Resolve");
}

TEST_F(MigrationApplyTest, ALostLogIsReadFromTheSummary) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJob(true, "", api::RenderSummary(SummaryOf(fixture)));
  // Within the arrival window the frame is waited for.
  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.frame_poll_ms);
  fixture.store.Advance(fixture.timing.frame_window_ms);
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().outcome(), "Applied");
  EXPECT_EQ(fixture.status().last_run().applied_versions_size(), 2);
}

// waiting-says-why: a summary has no error message of its own.
TEST_F(MigrationApplyTest, ARunThatDidNotStartIsExplained) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("applied", {});
  frame.clear_migration_run();
  frame.clear_mutation_started();
  frame.set_child_exit_code(-1);
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().message(), "the run did not start");
}

TEST_F(MigrationApplyTest, SummaryOfAPartialRunIsExplained) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::TerminationSummary summary = SummaryOf(fixture);
  summary.set_uncertain(true);
  summary.set_error_code("MigrationFailed");
  summary.mutable_migration()->set_outcome("partial");
  summary.mutable_migration()->set_applied_count(1);
  summary.mutable_migration()->set_last_applied(3);
  fixture.EndJob(true, "", api::RenderSummary(summary));
  fixture.store.Advance(fixture.timing.frame_window_ms);
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().outcome(), "Partial");
  EXPECT_EQ(fixture.status().last_run().message(), "MigrationFailed");
}

TEST_F(MigrationApplyTest, APartialRunWithoutAnErrorIsExplained) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("partial", {3});
  frame.clear_error();
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().message(),
            "the run stopped partway through a migration file");
}

// fall-back-to-the-summary: a summary has only the first and last version, so it cannot list three.
TEST_F(MigrationApplyTest, SummaryOfThreeFilesRecordsNoVersionList) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::TerminationSummary summary = SummaryOf(fixture);
  summary.mutable_migration()->set_applied_count(3);
  fixture.EndJob(true, "", api::RenderSummary(summary));
  fixture.store.Advance(fixture.timing.frame_window_ms);
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().outcome(), "Applied");
  EXPECT_EQ(fixture.status().last_run().applied_versions_size(), 0);
}

// The remaining log has a frame header that does not match the summary.
TEST_F(MigrationApplyTest, SummaryCannotReplaceADifferentFrame) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  const std::string frame = api::RenderFrame(fixture.RunFrame("applied", {3}));
  fixture.EndJob(true, frame.substr(0, frame.size() / 2), api::RenderSummary(SummaryOf(fixture)));
  fixture.store.Advance(fixture.timing.frame_window_ms);
  fixture.Pass();
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
}

TEST_F(MigrationApplyTest, ALostLogWithoutASummaryIsAnUnknownOutcome) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJob(true, "");
  fixture.store.Advance(fixture.timing.frame_window_ms);
  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.default_interval_ms);
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
  // The Pod has stopped, so nothing can write and the realm is released.
  EXPECT_EQ(Lease().spec().holder_identity(), "");
}

TEST_F(MigrationApplyTest, ASpecEditUnderARunLeavesItUnreadAndUnknown) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EditMigration(
      [](api::PtahMigration& migration) { migration.mutable_metadata()->set_generation(2); });
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  fixture.Pass();
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
}

TEST_F(MigrationApplyTest, UnresolvedRunPreventsApplyInAnyPhase) {
  MigrationFixture& fixture = Given("Always");
  api::UnresolvedRun record;
  record.set_outcome("Unknown");
  record.set_operation_id(TestDigest('1'));
  record.mutable_plan_ref()->set_name("plan");
  record.mutable_plan_ref()->set_uid("uid");
  record.set_recorded_at_ms(1);
  fixture.EditMigration([&](api::PtahMigration& migration) {
    *migration.mutable_status()->mutable_unresolved_run() = record;
    (*migration.mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] =
        WriteCopy(record);
  });
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_EQ(fixture.status().phase(), kBlocked);
}

TEST_F(MigrationApplyTest, AReleaseThatFailsStaysRecordedAndTheNextPassMakesIt) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  // The pass renews its Lease first; the second update of it is the release.
  int updates = 0;
  fixture.store.refuse = [&updates](const api::Request& request) {
    if (request.key.kind != api::Kind::kLease || ++updates < 2) return absl::OkStatus();
    return api::ToStatus({500, "InternalError", "later"});
  };
  EXPECT_TRUE(fixture.Pass().status.ok());
  ASSERT_TRUE(fixture.status().has_pending_lock_release());
  EXPECT_FALSE(fixture.Pass().status.ok());
  fixture.store.refuse = nullptr;
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 0);
  EXPECT_FALSE(fixture.status().has_pending_lock_release());
  EXPECT_EQ(Lease().spec().holder_identity(), "");
}

TEST_F(MigrationApplyTest, PendingFilesProduceAnApprovablePlan) {
  MigrationFixture& fixture = GivenAReadingAfter("applied", "OnApproval");
  fixture.EndJobWithFrame(fixture.HistoryFrame({4}));
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 0);
  ASSERT_TRUE(fixture.status().has_plan());
  EXPECT_NE(fixture.status().plan().name(), fixture.plan_name);
  EXPECT_EQ(fixture.status().phase(), kAwaitingApproval);
  EXPECT_LT(Wrote("status.history"), Wrote("create migration-plan"));
}

// record-the-history: an existing plan with this name must have the same fingerprint.
TEST_F(MigrationApplyTest, AnotherPlanUnderTheNameIsNotTaken) {
  MigrationFixture& fixture = GivenAReadingAfter("applied", "OnApproval");
  fixture.EndJobWithFrame(fixture.HistoryFrame({4}));
  fixture.store.refuse = [&](const api::Request& request) {
    if (request.verb == api::Verb::kCreate && request.key.kind == api::Kind::kPtahMigrationPlan &&
        !fixture.store.Has(request.key)) {
      auto other = static_cast<const api::PtahMigrationPlan&>(*request.body);
      other.mutable_spec()->set_fingerprint(TestDigest('f'));
      fixture.store.Put(std::move(other));
    }
    return absl::OkStatus();
  };
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_plan());
}

TEST_F(MigrationApplyTest, APublicationThatStoppedIsDroppedAndTheChainStartsAgain) {
  MigrationFixture& fixture = GivenAReadingAfter("applied", "Always");
  fixture.EndJobWithFrame(fixture.HistoryFrame({4}));
  FailOnce(api::Verb::kCreate, api::Kind::kPtahMigrationPlan, {500, "InternalError", "stop"});
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_EQ(fixture.status().phase(), kPlanning);
  EXPECT_FALSE(fixture.status().has_plan());
  fixture.Pass();
  EXPECT_EQ(fixture.status().phase(), kPending);
  fixture.RunReadings({4});
  EXPECT_TRUE(fixture.status().has_plan());
}

// See docs/internals/decisions.md. If status did not record the policy used by Verify, the plan
// would use the current policy, which never accepted the artifact.
TEST_F(MigrationApplyTest, ReplacedPolicyForcesReverificationBeforePlanning) {
  MigrationFixture& fixture = GivenAReadingAfter("applied", "Always");
  api::ConfigMap policy = fixture.store.At<api::ConfigMap>("app", "policy");
  policy.mutable_metadata()->set_uid("policy-uid-2");
  (*policy.mutable_data())["policy"] = "signed by a different key";
  fixture.store.Put(policy);
  fixture.EndJobWithFrame(fixture.HistoryFrame({4}));
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_plan());
  fixture.Pass();
  EXPECT_EQ(fixture.status().phase(), kPending);
  fixture.RunReadings({4});
  ASSERT_TRUE(fixture.status().has_plan());
  const auto& plan =
      fixture.store.At<api::PtahMigrationPlan>("app", fixture.status().plan().name()).spec();
  EXPECT_EQ(plan.verification_policy_uid(), "policy-uid-2");
}

TEST_F(MigrationApplyTest, AFailedReadingWaitsAndThenResolvesAgain) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  fixture.Pass();
  fixture.PassUntilClaimed("History");
  fixture.PassUntilRecorded();
  fixture.EndJob(false, "no frame here\n");
  fixture.store.Advance(fixture.timing.frame_window_ms);
  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.default_failure_retry_ms);
  EXPECT_FALSE(fixture.status().has_active_operation());
  fixture.Pass();  // Removes the finalizer.
  // An early pass waits for the rest of the delay (failed-operation-waits).
  fixture.store.Advance(10'000);
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 20'000);
  fixture.store.Advance(20'000);
  fixture.PassUntilRecorded();
  EXPECT_EQ(fixture.claim().type(), "Resolve");
}

TEST_F(MigrationApplyTest, TheRefusalOfAnotherArtifactFails) {
  MigrationFixture& fixture = GivenAVerify();
  fixture.PassUntilRecorded();
  api::FramePayload refused = fixture.Frame();
  refused.set_verification_policy_digest(fixture.claim().verification_policy_digest());
  refused.set_resolved_digest(TestDigest('f'));
  refused.mutable_error()->set_code("VerificationRefused");
  fixture.EndJobWithFrame(refused);
  fixture.Pass();
  ASSERT_EQ(fixture.status().phase(), api::phase::kFailed);
}

TEST_F(MigrationApplyTest, ARefusedVerificationIsBlocked) {
  MigrationFixture& fixture = GivenAVerify();
  fixture.PassUntilRecorded();
  api::FramePayload refused = fixture.Frame();
  refused.set_verification_policy_digest(fixture.claim().verification_policy_digest());
  refused.set_resolved_digest(fixture.claim().source().digest());
  refused.mutable_error()->set_code("VerificationRefused");
  fixture.EndJobWithFrame(refused);
  EXPECT_EQ(fixture.Pass().requeue_after_ms, 600'000);
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_EQ(fixture.status().phase(), kBlocked);
}

// authorize-the-claim: an unreadable input counts as changed.
TEST_F(MigrationApplyTest, WithoutItsPolicyNoVerificationIsDispatched) {
  MigrationFixture& fixture = GivenAVerify();
  const std::string job = fixture.claim().job_name();
  fixture.store.Remove({api::Kind::kConfigMap, "app", "policy"});
  for (int pass = 0; pass < 4; ++pass) fixture.Pass();
  EXPECT_FALSE(fixture.store.Has<api::Job>("app", job));
  EXPECT_NE(fixture.claim().type(), "Verify");
}

TEST_F(MigrationApplyTest, AVerificationUnderAnotherPolicyFails) {
  MigrationFixture& fixture = GivenAVerify();
  fixture.PassUntilRecorded();
  api::FramePayload verified = fixture.Frame();
  verified.set_verification_policy_digest(TestDigest('f'));
  verified.set_resolved_digest(fixture.claim().source().digest());
  fixture.EndJobWithFrame(verified);
  fixture.Pass();
  EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
}

// check-a-reading, classify-the-history: a history from another realm, or without an identity, is
// not used.
TEST_F(MigrationApplyTest, HistoryThatDoesNotMatchTheClaimFails) {
  const std::vector<std::function<void(api::FramePayload&)>> changes = {
      [](api::FramePayload& frame) { frame.set_coordination_digest(TestDigest('e')); },
      [](api::FramePayload& frame) { frame.mutable_migration_history()->clear_fingerprint(); },
  };
  for (size_t i = 0; i < changes.size(); ++i) {
    MigrationFixture& fixture = GivenAReadingAfter("applied", "OnApproval");
    api::FramePayload history = fixture.HistoryFrame({4});
    changes[i](history);
    fixture.EndJobWithFrame(history);
    fixture.Pass();
    EXPECT_EQ(fixture.status().phase(), api::phase::kFailed) << i;
    EXPECT_FALSE(fixture.status().has_plan()) << i;
  }
}

// docs/lifecycle/objects.md#ptahmigrationplan: what the API server would refuse is never written.
TEST_F(MigrationApplyTest, AHistoryIsStoredWithinItsBounds) {
  for (const int files : {4096, 4097}) {
    MigrationFixture& fixture = GivenAReadingAfter("applied", "OnApproval");
    std::vector<int64_t> pending;
    for (int file = 0; file < files; ++file) pending.push_back(4 + file);
    api::FramePayload history = fixture.HistoryFrame(pending);
    history.mutable_migration_history()->set_fingerprint(TestDigest('9'));
    fixture.EndJobWithFrame(history);
    fixture.Pass();
    EXPECT_EQ(fixture.status().has_plan(), files == 4096);
  }
  MigrationFixture& fixture = GivenAReadingAfter("applied", "OnApproval");
  api::FramePayload history = fixture.HistoryFrame({4});
  for (int file = 0; file < 70; ++file) {
    history.mutable_migration_history()->add_modified_versions(file + 1);
  }
  fixture.EndJobWithFrame(history);
  fixture.Pass();
  EXPECT_EQ(fixture.status().history().modified_versions_size(), 64);
}

// lifecycle/api/migration.proto.
TEST_F(MigrationApplyTest, LongErrorIsTruncatedInStatus) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("failed", {});
  frame.mutable_error()->set_message(std::string(5'000, 'e'));
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().message().size(), 1024u);
}

// authorize-the-claim: the retry delay applies only while the inputs are unchanged.
TEST_F(MigrationApplyTest, ACorrectionDoesNotWaitForTheRetry) {
  MigrationFixture& fixture = GivenAReadingAfter("applied", "OnApproval");
  fixture.EndJob(false, "no frame here\n");
  fixture.store.Advance(fixture.timing.frame_window_ms);
  fixture.Pass();
  ASSERT_EQ(fixture.status().phase(), api::phase::kFailed);
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_spec()->mutable_artifact()->set_oci_ref("registry.example/corrected:v2");
    migration.mutable_metadata()->set_generation(migration.metadata().generation() + 1);
  });
  const int64_t edited_ms = fixture.store.wall_ms;
  fixture.PassUntilClaimed("Resolve");
  EXPECT_LT(fixture.store.wall_ms - edited_ms, fixture.timing.default_failure_retry_ms);
}

// retry-the-reading: the next attempt has its own start, and an edit ends its delay.
TEST_F(MigrationApplyTest, AReadingWithoutItsJobWaitsUntilTheSpecChanges) {
  MigrationFixture& fixture = GivenAReadingAfter("applied", "OnApproval");
  const std::string id = fixture.claim().id();
  fixture.store.Remove(api::KeyOf(fixture.job()));
  fixture.store.Advance(1'000);
  fixture.Pass();
  ASSERT_EQ(fixture.claim().attempt(), 2);
  EXPECT_EQ(fixture.claim().started_at_ms(), fixture.store.wall_ms);
  EXPECT_EQ(fixture.Pass().requeue_after_ms, fixture.timing.default_failure_retry_ms);
  fixture.EditMigration([](api::PtahMigration& migration) {
    migration.mutable_metadata()->set_generation(migration.metadata().generation() + 1);
  });
  fixture.Pass();
  EXPECT_NE(fixture.claim().id(), id);
}

// lifecycle/rules/approval_selection.h.
TEST_F(MigrationApplyTest, TheOldestApprovalIsSpent) {
  MigrationFixture& fixture = Given("OnApproval");
  api::PtahMigrationApproval later = fixture.approval();
  later.mutable_metadata()->set_name("a-later");
  later.mutable_metadata()->set_uid("a-later-uid");
  later.mutable_metadata()->set_creation_timestamp_ms(
      fixture.approval().metadata().creation_timestamp_ms() + 1'000);
  fixture.store.Put(std::move(later));
  fixture.PassUntilClaimed("Apply");
  EXPECT_EQ(fixture.claim().approval_ref().name(), "ok");
}

// A truncated list of pending files could wrongly settle a run or produce a partial plan.
TEST_F(MigrationApplyTest, TruncatedHistoryFails) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  fixture.Pass();
  fixture.PassUntilClaimed("History");
  fixture.PassUntilRecorded();
  api::FramePayload history = fixture.HistoryFrame({});
  history.mutable_truncation()->set_stdout(true);
  fixture.EndJobWithFrame(history);
  fixture.Pass();
  EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
}

TEST_F(MigrationApplyTest, AcknowledgmentSettlesTheRunItNames) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  const std::string operation = fixture.claim().id();
  fixture.EndJobWithFrame(fixture.RunFrame("partial", {3}));
  fixture.Pass();
  api::PtahMigrationRunAcknowledgment acknowledgment;
  acknowledgment.mutable_metadata()->set_namespace_("app");
  acknowledgment.mutable_metadata()->set_name("known");
  acknowledgment.mutable_metadata()->set_uid("known-uid");
  acknowledgment.mutable_spec()->mutable_migration_ref()->set_name("m");
  acknowledgment.mutable_spec()->mutable_migration_ref()->set_uid("m-uid");
  acknowledgment.mutable_spec()->set_operation_id(operation);
  acknowledgment.mutable_spec()->mutable_acknowledged_by()->set_username("alice");
  acknowledgment.mutable_spec()->set_acknowledged_at_ms(5);
  acknowledgment.mutable_spec()->set_mutation_request_uid("request");
  fixture.store.Put(acknowledgment);
  fixture.Pass();
  EXPECT_FALSE(fixture.status().has_unresolved_run());
  EXPECT_EQ(fixture.status().resolved_run().resolution(), "Acknowledged");
  EXPECT_EQ(fixture.status().resolved_run().acknowledged_by().username(), "alice");
  EXPECT_FALSE(HasCopy());
  EXPECT_EQ(fixture.claim().type(), "Resolve");  // Fresh readings precede the next plan.
  const auto& evaluated =
      fixture.store.At<api::PtahMigrationRunAcknowledgment>("app", "known").status();
  ASSERT_EQ(evaluated.conditions_size(), 1);
  EXPECT_EQ(evaluated.conditions(0).type(), "Consumed");
}

TEST_F(MigrationApplyTest, AStatusPatchThatConflictsChangesNothing) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilClaimed("Apply");
  FailOnce(api::Verb::kPatch, api::Kind::kPtahMigration, {409, "Conflict", "moved"});
  const api::PtahMigration before = fixture.migration();
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_TRUE(api::Equal(before, fixture.migration()));
}

TEST_F(MigrationApplyTest, PartialRunIsUncertainRegardlessOfItsFlag) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("partial", {3});
  frame.set_uncertain(false);
  frame.set_target_identity_digest(TestDigest('e'));
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Partial");
  EXPECT_EQ(fixture.status().unresolved_run().target_identity_digest(), TestDigest('e'));
}

// Starts with an unresolved run that an empty pending list would otherwise settle.
TEST_F(MigrationApplyTest, AHistoryThatBlocksKeepsTheRecordAndClearsThePlan) {
  using Report = api::MigrationHistoryReport;
  struct Row {
    const char* reason;
    void (*change)(Report*);
  };
  const Row rows[] = {
      {"HistoryDirty", [](Report* report) { report->set_dirty(true); }},
      {"HistoryModified", [](Report* report) { report->add_modified_versions(1); }},
      {"HistoryOutOfOrder", [](Report* report) { report->add_out_of_order_versions(1); }},
      {"HistoryAhead", [](Report* report) { report->add_missing_versions(5); }}};
  api::UnresolvedRun record;
  record.set_outcome("Unknown");
  record.set_operation_id(TestDigest('1'));
  record.mutable_plan_ref()->set_name("plan");
  record.mutable_plan_ref()->set_uid("uid");
  record.set_target_identity_digest(TestDigest('d'));
  record.set_recorded_at_ms(1);
  for (const Row& row : rows) {
    SCOPED_TRACE(row.reason);
    MigrationFixture& fixture = GivenAReadingAfter("applied", "Always");
    fixture.EditMigration([&](api::PtahMigration& migration) {
      *migration.mutable_status()->mutable_unresolved_run() = record;
      migration.mutable_status()->mutable_plan()->set_name("plan");
      (*migration.mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] =
          WriteCopy(record);
    });
    api::FramePayload frame = fixture.HistoryFrame({});
    row.change(frame.mutable_migration_history());
    fixture.EndJobWithFrame(frame);
    fixture.Pass();
    EXPECT_EQ(fixture.status().phase(), kBlocked);
    EXPECT_TRUE(fixture.status().has_unresolved_run());
    EXPECT_FALSE(fixture.status().has_plan());
    std::string reason;
    for (const api::Condition& condition : fixture.status().conditions()) {
      if (condition.type() == api::condition::kBlocked) reason = condition.reason();
    }
    EXPECT_EQ(reason, row.reason);
  }
}

TEST_F(MigrationApplyTest, AnApprovalThatDiffersInOneThingAuthorizesNoClaim) {
  using Approval = api::PtahMigrationApproval;
  void (*const changes[])(Approval&) = {
      [](Approval& one) { one.mutable_metadata()->set_deletion_timestamp_ms(1); },
      [](Approval& one) { one.mutable_spec()->mutable_migration_ref()->set_uid("other"); },
      [](Approval& one) { one.mutable_spec()->mutable_plan_ref()->set_uid("other"); },
      [](Approval& one) { one.mutable_spec()->clear_plan_fingerprint(); },
      [](Approval& one) { one.mutable_spec()->set_plan_fingerprint(TestDigest('9')); },
      [](Approval& one) { one.mutable_spec()->mutable_approver()->clear_username(); },
      [](Approval& one) { one.mutable_spec()->clear_mutation_request_uid(); },
      [](Approval& one) {
        api::Condition* stale = one.mutable_status()->add_conditions();
        stale->set_type("Stale");
        stale->set_status("True");
      }};
  int number = 0;
  for (const auto& change : changes) {
    SCOPED_TRACE(number++);
    MigrationFixture& fixture = Given("OnApproval");
    Approval approval = fixture.approval();
    change(approval);
    fixture.store.Put(approval);
    fixture.Pass();
    EXPECT_FALSE(fixture.status().has_active_operation());
  }
}

TEST_F(MigrationApplyTest, UncertainFailureIsUnknown) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  api::FramePayload frame = fixture.RunFrame("failed", {});
  frame.set_uncertain(true);
  fixture.EndJobWithFrame(frame);
  fixture.Pass();
  EXPECT_EQ(fixture.status().unresolved_run().outcome(), "Unknown");
}

// The approval is deleted during the Lease renewal, between Authorize and Consume.
TEST_F(MigrationApplyTest, ApprovalDeletedMidPassPreventsDispatch) {
  MigrationFixture& fixture = Given("OnApproval");
  const std::string name = fixture.approval().metadata().name();
  const std::string space = fixture.approval().metadata().namespace_();
  fixture.store.after_write = [&, name, space](const api::Request& request) {
    if (request.key.kind != api::Kind::kLease || !fixture.claim().has_admission_snapshot()) return;
    fixture.store.Erase<api::PtahMigrationApproval>(space, name);
  };
  fixture.store.admission = nullptr;  // The webhook would also reject the Job.
  for (int pass = 0; pass < 8; ++pass) fixture.Pass();
  EXPECT_FALSE(fixture.store.Has<api::PtahMigrationApproval>(space, name));
  EXPECT_FALSE(fixture.status().has_active_operation());
  EXPECT_EQ(Wrote("create job"), -1);
}

// acknowledgment-names-its-run: the user, time and request UID are all required.
TEST_F(MigrationApplyTest, AnAcknowledgmentThatAdmissionDidNotStampSettlesNothing) {
  for (int missing = 0; missing < 3; ++missing) {
    SCOPED_TRACE(missing);
    MigrationFixture& fixture = Given("Always");
    fixture.PassUntilRecorded();
    fixture.EndJobWithFrame(fixture.RunFrame("partial", {3}));
    fixture.Pass();
    api::PtahMigrationRunAcknowledgment word;
    word.mutable_metadata()->set_namespace_("app");
    word.mutable_metadata()->set_name("known");
    word.mutable_spec()->mutable_migration_ref()->set_uid("m-uid");
    word.mutable_spec()->set_operation_id(fixture.status().unresolved_run().operation_id());
    if (missing != 0) word.mutable_spec()->mutable_acknowledged_by()->set_username("alice");
    if (missing != 1) word.mutable_spec()->set_acknowledged_at_ms(5);
    if (missing != 2) word.mutable_spec()->set_mutation_request_uid("request");
    fixture.store.Put(word);
    fixture.Pass();
    EXPECT_TRUE(fixture.status().has_unresolved_run());
  }
}

// account-for-a-migration-run, job-cleanup-set: a TTL error must end the pass, because the Job is
// never revisited once its outcome is stored.
TEST_F(MigrationApplyTest, ARunIsNotAccountedBeforeItsJobHasItsCleanupTtl) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  const std::string name = fixture.claim().job_name();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  FailOnce(api::Verb::kPatch, api::Kind::kJob, {500, "InternalError", "later"});
  EXPECT_FALSE(fixture.Pass().status.ok());
  EXPECT_TRUE(fixture.status().has_active_operation());
  fixture.Pass();
  EXPECT_EQ(fixture.status().last_run().outcome(), "Applied");
  EXPECT_EQ(fixture.store.At<api::Job>("app", name).spec().ttl_seconds_after_finished(), 300);
}

// leave-a-migration-run-unresolved: recording the run takes priority over cleanup.
TEST_F(MigrationApplyTest, AnUncertainRunIsRecordedAlthoughItsJobCannotBeCleaned) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJob(true, "");
  fixture.store.Advance(fixture.timing.frame_window_ms);
  FailOnce(api::Verb::kPatch, api::Kind::kJob, {500, "InternalError", "later"});
  EXPECT_TRUE(fixture.Pass().status.ok());
  EXPECT_TRUE(fixture.status().has_unresolved_run());
  const auto& events = fixture.store.events();
  EXPECT_EQ(std::count(events.begin(), events.end(), "MigrationJobCleanupDeferred"), 1);
}

// claim-written, account-for-a-migration-run: the plan's refresh deadline must not delay the
// reading after the run.
TEST_F(MigrationApplyTest, HistoryIsReadImmediatelyAfterARun) {
  MigrationFixture& fixture = Given("Always");
  fixture.PassUntilRecorded();
  fixture.EndJobWithFrame(fixture.RunFrame("applied", {3, 4}));
  fixture.Pass();
  fixture.Pass();
  EXPECT_EQ(fixture.claim().type(), "History");
}

}  // namespace
}  // namespace lifecycle::migration
