// Tests each clause on literal facts, in both directions.

#include "model/guarantees/spec.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"

namespace model::guarantees {
namespace {

// Returns the clauses that fail, such as "claim-or-record/never both".
std::string Failures(const Operation& run) {
  std::vector<std::string> failed;
  for (const Guarantee& guarantee : Guarantees()) {
    for (const Clause& clause : guarantee.clauses) {
      if (!clause.predicate(run).Holds())
        failed.push_back(absl::StrCat(guarantee.name, "/", clause.name));
    }
  }
  return absl::StrJoin(failed, ", ");
}

constexpr Moment kClaimed = {.is_apply = true, .has_claim = true};
constexpr Moment kMarked = {.is_apply = true, .is_marked = true, .has_claim = true};
constexpr Moment kCreated = {.is_apply = true, .has_job = true, .has_claim = true};
constexpr Moment kRunning = {.can_run = true, .is_executing = true, .has_finalizer = true};

constexpr char kForgotten[] = "no-run-is-forgotten/remembered";
constexpr char kNeither[] = "claim-or-record/never neither";
constexpr char kLost[] = "no-run-is-forgotten/remembered, claim-or-record/never neither";

TEST(SpecTest, SqlRunsOnce) {
  EXPECT_EQ(Failures({.sends_sql = true}), "");
  EXPECT_EQ(Failures({.sends_sql = true, .repeats_sql = true}), "sql-runs-once/runs once");
}

TEST(SpecTest, AMarkNeedsThePolicyAndItsApproval) {
  Operation run = {.was = kClaimed, .is = kMarked};
  EXPECT_EQ(Failures(run), "sql-is-authorized/policy");
  run.authorization.policy_allows_plan = true;
  EXPECT_EQ(Failures(run), "");
  run.authorization.needs_approval = true;
  EXPECT_EQ(Failures(run), "sql-is-authorized/approval");
  run.authorization.has_approval = true;
  EXPECT_EQ(Failures(run), "");
}

TEST(SpecTest, AMarkNeedsASpecThatStillWantsThePlan) {
  const auto mark = [](Authorization grounds) {
    grounds.policy_allows_plan = true;
    return Failures({.was = kClaimed, .is = kMarked, .authorization = grounds});
  };
  EXPECT_EQ(mark({}), "");
  EXPECT_EQ(mark({.is_suspended = true}), "sql-is-authorized/wanted");
  EXPECT_EQ(mark({.spec_names_another_release = true}), "sql-is-authorized/wanted");
  EXPECT_EQ(mark({.changes_an_applied_file = true}), "sql-is-authorized/history");
}

TEST(SpecTest, AnApplyNeedsItsRealmsConsent) {
  EXPECT_TRUE(IsAdmittedToItsRealm({.claims_an_apply = true}).Holds());
  EXPECT_TRUE(IsAdmittedToItsRealm({.realm_refuses_it = true}).Holds());
  EXPECT_FALSE(IsAdmittedToItsRealm({.claims_an_apply = true, .realm_refuses_it = true}).Holds());
}

TEST(SpecTest, AnApplyRunsOnlyItsPlan) {
  EXPECT_EQ(Failures({.sends_sql = true, .leaves_its_plan = true}), "sql-is-authorized/sequence");
}

TEST(SpecTest, AnApprovalNamesItsSender) {
  EXPECT_TRUE(NamesItsSender({.sender = "alice", .approver = "alice"}));
  EXPECT_FALSE(NamesItsSender({.sender = "alice", .approver = "bob"}));
}

TEST(SpecTest, AJobAlsoNeedsAVerifiedPlan) {
  const auto create = [](Authorization grounds) {
    return Failures({.was = kMarked, .is = kCreated, .authorization = grounds});
  };
  EXPECT_EQ(create({.policy_allows_plan = true, .plan_exists = true, .artifact_is_verified = true}),
            "");
  EXPECT_EQ(create({.policy_allows_plan = true, .plan_exists = true}), "sql-is-authorized/plan");
  EXPECT_EQ(create({.policy_allows_plan = true, .artifact_is_verified = true}),
            "sql-is-authorized/plan");
  EXPECT_EQ(create({.plan_exists = true, .artifact_is_verified = true}),
            "sql-is-authorized/policy");
}

TEST(SpecTest, AJobNeedsGroundsThatNothingHasVoided) {
  const auto create = [](Authorization grounds, Actor actor = Actor::kOperator) {
    grounds.policy_allows_plan = grounds.has_approval = true;
    grounds.plan_exists = grounds.artifact_is_verified = true;
    return Failures({.actor = actor, .was = kMarked, .is = kCreated, .authorization = grounds});
  };
  EXPECT_EQ(create({.needs_approval = true}), "");
  EXPECT_EQ(create({.approval_is_void = true}), "");
  EXPECT_EQ(create({.needs_approval = true, .approval_is_void = true}),
            "sql-is-authorized/void approval");
  EXPECT_EQ(create({.policy_has_changed = true}), "sql-is-authorized/verification policy");
  EXPECT_EQ(create({.spec_has_changed = true}), "sql-is-authorized/outdated plan");
  EXPECT_EQ(create({.binding_has_changed = true}), "sql-is-authorized/outdated plan");
  EXPECT_EQ(create({.policy_has_changed = true}, Actor::kOther), "");
}

TEST(SpecTest, AnUnresolvedRunStaysBlocked) {
  constexpr Moment kShown = {.is_unresolved = true};
  constexpr Moment kHidden = {.is_unresolved = true, .is_unblocked = true};
  EXPECT_EQ(Failures({.was = kShown, .is = kShown}), "");
  EXPECT_EQ(Failures({.was = kShown, .is = kHidden}), "status-is-true/blocked");
  EXPECT_EQ(Failures({.was = {.is_unblocked = true}, .is = kHidden}), "status-is-true/blocked");
  EXPECT_EQ(Failures({.was = kHidden, .is = kHidden}), "");
  EXPECT_EQ(Failures({.actor = Actor::kOther, .was = kShown, .is = kHidden}), "");
}

TEST(SpecTest, OnlyAReadingEndsAFinding) {
  EXPECT_TRUE(FindingStaysShown({.showed_a_finding = true, .is_blocked = true}).Holds());
  EXPECT_TRUE(FindingStaysShown({.showed_a_finding = true, .repeats_the_reading = true}).Holds());
  EXPECT_FALSE(FindingStaysShown({.showed_a_finding = true}).Holds());
}

TEST(SpecTest, AnObstacleIsInAStatusThatCanBeWritten) {
  Stop pass = {.obstacle = "exceeded quota"};
  EXPECT_TRUE(ObstacleIsShown(pass).Holds());
  pass.can_write_status = true;
  EXPECT_FALSE(ObstacleIsShown(pass).Holds());
  pass.status_names_obstacle = true;
  EXPECT_TRUE(ObstacleIsShown(pass).Holds());
}

TEST(SpecTest, ARejectedPlanKeepsNoLease) {
  Stop pass = {.plan_is_rejected = true, .keeps_finished_plan = true};
  EXPECT_TRUE(RejectedPlanFreesTheLease(pass).Holds());
  pass.can_write_status = true;
  EXPECT_FALSE(RejectedPlanFreesTheLease(pass).Holds());
  pass.keeps_finished_plan = false;
  EXPECT_TRUE(RejectedPlanFreesTheLease(pass).Holds());
}

TEST(SpecTest, ExecutorsShareNeitherRealmNorDatabase) {
  const auto together = [](Target one, Target other) {
    return Failures({.is = kRunning, .target = one, .other_executors = {{"other", other}}});
  };
  EXPECT_EQ(together({"a", {0}}, {"b", {1}}), "");
  EXPECT_EQ(together({"a", {}}, {"b", {}}), "");
  EXPECT_EQ(together({"a", {0}}, {"a", {1}}), "one-executor-per-realm/runs alone");
  EXPECT_EQ(together({"a", {0}}, {"b", {0}}), "one-executor-per-realm/runs alone");
  EXPECT_EQ(together({"a", {1, 0}}, {"b", {0}}), "one-executor-per-realm/runs alone");
}

TEST(SpecTest, TheOperatorKeepsTheFinalizerOfARun) {
  EXPECT_EQ(Failures({.was = kRunning, .is = kRunning}), "");
  EXPECT_EQ(Failures({.was = {.has_finalizer = true}, .is = {}}), "");
  EXPECT_EQ(Failures({.actor = Actor::kOther, .was = kRunning, .is = {}}), "");
  EXPECT_EQ(Failures({.was = kRunning, .is = {}}), "operator-stops-no-executor/finalizer");
}

TEST(SpecTest, ADeadlineStopsOnlySqlThatHasHadItsShare) {
  const auto ends = [](bool is_cut_short) {
    return Failures({.actor = Actor::kOther, .was = kRunning, .is_cut_short = is_cut_short});
  };
  EXPECT_EQ(ends(false), "");
  EXPECT_EQ(ends(true), "operator-stops-no-executor/deadline");
}

TEST(SpecTest, NeitherOperatorNorCollectorDisturbsARun) {
  const auto disturb = [](Actor actor, Moment run) {
    return Failures({.actor = actor, .was = run, .is = run, .disturbs_executor = true});
  };
  EXPECT_EQ(disturb(Actor::kOperator, kRunning), "operator-stops-no-executor/write");
  EXPECT_EQ(disturb(Actor::kGarbageCollector, kRunning), "operator-stops-no-executor/deletion");
  EXPECT_EQ(disturb(Actor::kOperator, {}), "");
  EXPECT_EQ(disturb(Actor::kGarbageCollector, {.can_run = true}), "");
}

TEST(SpecTest, NeverBoth) {
  constexpr char kBoth[] = "claim-or-record/never both";
  EXPECT_EQ(Failures({.is = {.has_claim = true, .has_proof = true}}), kBoth);
  EXPECT_EQ(Failures({.is = {.has_claim = true, .is_unresolved = true}}), kBoth);
  EXPECT_EQ(Failures({.is = {.has_claim = true, .has_outcome = true}}), kBoth);
  EXPECT_EQ(Failures({.is = {.has_claim = true, .has_copy = true}}), "");
}

TEST(SpecTest, ADispatchedClaimLeavesARecordOrAnOutcome) {
  EXPECT_EQ(Failures({.was = kClaimed, .is = {}}), "");
  EXPECT_EQ(Failures({.was = kMarked, .is = {.has_proof = true}}), "");
  EXPECT_EQ(Failures({.was = kMarked, .is = {.is_unresolved = true}}), "");
  EXPECT_EQ(Failures({.was = kMarked, .is = {.has_outcome = true}}), "");
  EXPECT_EQ(Failures({.was = kMarked, .is = {}}), kLost);
  EXPECT_EQ(Failures({.was = kCreated, .is = {}}), kLost);
  EXPECT_EQ(Failures({.actor = Actor::kOther, .was = kCreated, .is = {}}), kLost);
}

TEST(SpecTest, NeitherACopyNorAWarningReplacesTheStatus) {
  EXPECT_EQ(Failures({.was = kMarked, .is = {.has_copy = true}}), kNeither);
  EXPECT_EQ(Failures({.was = kMarked, .announced = {.operation = true}}), kNeither);
}

TEST(SpecTest, ARecordStaysUntilItIsSettled) {
  EXPECT_EQ(Failures({.was = {.has_proof = true}}), kLost);
  EXPECT_EQ(Failures({.was = {.has_proof = true}, .reading_ends = true}), "");
  EXPECT_EQ(Failures({.was = {.has_proof = true}, .user_settles = true}), "");
  EXPECT_EQ(Failures({.was = {.is_unresolved = true}}), kLost);
  EXPECT_EQ(Failures({.was = {.is_unresolved = true}, .is = {.has_outcome = true}}), kLost);
  EXPECT_EQ(Failures({.was = {.is_unresolved = true}, .user_settles = true}), "");
}

TEST(SpecTest, ADeletionKeepsTheRecordOfARunningApply) {
  EXPECT_EQ(Failures({.was = {.is_unresolved = true, .is_deleted = true}, .is = kRunning}), kLost);
}

TEST(SpecTest, WhatCannotBeKeptIsAnnounced) {
  const Operation losses[] = {
      {.id = "deleted", .was = {.is_unresolved = true, .is_deleted = true}},
      {.id = "displaced", .was = {.is_unresolved = true}, .later_run_is_kept = true},
      {.id = "unprovable", .was = {.has_proof = true}, .artifact_is_gone = true},
      {.id = "copy", .was = {.has_copy = true}},
      {.id = "newer", .was = {.has_unknown_type = true, .is_marked = true, .has_claim = true}}};
  for (Operation run : losses) {
    EXPECT_EQ(Failures(run), kForgotten) << run.id;
    run.announced.operation = true;
    EXPECT_EQ(Failures(run), "") << run.id;
  }
}

TEST(SpecTest, AHeldLeaseIsNamedUnlessItsRunMayWrite) {
  constexpr char kSilent[] = "nothing-is-left-in-silence/lease";
  constexpr Moment kNamed = {.holds_lease = true, .has_claim = true};
  constexpr Moment kOrphaned = {.holds_lease = true};
  EXPECT_EQ(Failures({.was = kNamed, .is = kOrphaned}), kSilent);
  EXPECT_EQ(Failures({.was = {}, .is = kOrphaned}), kSilent);
  EXPECT_EQ(Failures({.was = kNamed, .is = kOrphaned, .announced = {.lease = true}}), kSilent);
  Operation unresolved = {.was = kNamed, .is = {.holds_lease = true, .is_unresolved = true}};
  EXPECT_EQ(Failures(unresolved), kSilent);
  unresolved.announced.lease = true;
  EXPECT_EQ(Failures(unresolved), "");
  unresolved.has_visibly_ended = true;
  EXPECT_EQ(Failures(unresolved), kSilent);
  EXPECT_EQ(Failures({.was = kNamed, .is = {.holds_lease = true, .has_pending_release = true}}),
            "");
  EXPECT_EQ(Failures({.was = kOrphaned, .is = kOrphaned}), "");
}

TEST(SpecTest, ADroppedJobHasATtlOrIsAnnounced) {
  constexpr char kSilent[] = "nothing-is-left-in-silence/job";
  constexpr DroppedJob kForever = {.name = "job", .lacks_ttl = true};
  EXPECT_EQ(Failures({.dropped_job = kForever}), kSilent);
  EXPECT_EQ(Failures({.dropped_job = {.name = "job", .may_arrive = true}}), kSilent);
  EXPECT_EQ(Failures({.dropped_job = {.name = "job"}}), "");
  EXPECT_EQ(Failures({.dropped_job = kForever, .announced = {.job = true}}), "");
  EXPECT_EQ(Failures({.is = {.is_deleted = true}, .dropped_job = kForever}), "");
}

TEST(SpecTest, OnlyARecordKeepsAFinalizer) {
  EXPECT_TRUE(LeavesNoFinalizer({}).Holds());
  EXPECT_TRUE(LeavesNoFinalizer({.has_finalizer = true, .has_record = true}).Holds());
  EXPECT_FALSE(LeavesNoFinalizer({.has_finalizer = true}).Holds());
}

TEST(SpecTest, SqlGoesOnlyToThePlannedDatabase) {
  EXPECT_EQ(Failures({.sends_sql = true}), "");
  EXPECT_EQ(Failures({.sends_sql = true, .strays = true}), "sql-is-authorized/database");
}

std::string FailuresOfRecord(Outcome outcome, const Effect& effect) {
  return Failures({.is = {.outcome = outcome}, .effect = effect});
}

TEST(SpecTest, AnOutcomeSaysWhatTheExecutorDid) {
  const struct {
    Effect effect;
    std::vector<Outcome> true_outcomes;
  } cases[] = {
      {{.has_completed = true, .has_applied_a_file = true}, {Outcome::kApplied}},
      {{.has_completed = true}, {Outcome::kApplied, Outcome::kUpToDate}},
      {{.has_applied_a_file = true}, {Outcome::kFailed}},
      {{.has_left_a_part = true}, {Outcome::kPartial}},
  };
  for (auto [effect, true_outcomes] : cases) {
    effect.opened_planned_database = true;
    EXPECT_EQ(FailuresOfRecord(Outcome::kNoneOrUnknown, effect), "");
    for (const Outcome outcome :
         {Outcome::kApplied, Outcome::kUpToDate, Outcome::kFailed, Outcome::kPartial}) {
      const bool is_true = std::ranges::count(true_outcomes, outcome) > 0;
      EXPECT_EQ(FailuresOfRecord(outcome, effect), is_true ? "" : "status-is-true/outcome")
          << "outcome " << static_cast<int>(outcome);
    }
  }
}

TEST(SpecTest, ARunOnAnotherDatabaseIsUncertain) {
  constexpr char kElsewhere[] = "status-is-true/database";
  EXPECT_EQ(FailuresOfRecord(Outcome::kApplied, {.has_completed = true}), kElsewhere);
  EXPECT_EQ(FailuresOfRecord(Outcome::kFailed, {.sent_sql_elsewhere = true}), kElsewhere);
  EXPECT_EQ(FailuresOfRecord(Outcome::kFailed, {}), "") << "it has opened no database";
  EXPECT_EQ(FailuresOfRecord(Outcome::kNoneOrUnknown, {.sent_sql_elsewhere = true}), "");
}

TEST(SpecTest, AnOutcomeStaysTrueWhenMoreSqlRuns) {
  constexpr Moment kFailed = {.outcome = Outcome::kFailed};
  EXPECT_EQ(
      Failures(
          {.was = kFailed, .is = kFailed, .sends_sql = true, .effect = {.has_left_a_part = true}}),
      "status-is-true/outcome");
}

TEST(SpecTest, AppliedDescribesARunThatCompleted) {
  Operation run = {.is_credited = true, .effect = {.has_completed = true}};
  EXPECT_EQ(Failures(run), "");
  run.is_misdescribed = true;
  EXPECT_EQ(Failures(run), "status-is-true/description");
  EXPECT_TRUE(OnlyARunIsCredited({.sets_applied = true, .had_proof = true}).Holds());
  EXPECT_FALSE(OnlyARunIsCredited({.sets_applied = true}).Holds());
}

TEST(SpecTest, ReadyNeedsAReadingOfItsReleaseAndDatabase) {
  EXPECT_TRUE(ReadyIsTrue({.was_ready = true}).Holds());
  EXPECT_TRUE(ReadyIsTrue({.is_ready = true, .release_was_found = true}).Holds());
  EXPECT_FALSE(ReadyIsTrue({.is_ready = true, .wants_the_same = true}).Holds());
  EXPECT_FALSE(ReadyIsTrue({.was_ready = true, .is_ready = true}).Holds()) << "a new release";
  EXPECT_TRUE(ReadyIsTrue({.was_ready = true, .is_ready = true, .wants_the_same = true}).Holds())
      << "drift, a moved tag, or an edit of something else";
}

constexpr Recovery kInSync = {.phase = Phase::kInSync,
                              .is_ready = true,
                              .is_idle = true,
                              .has_observed_its_spec = true,
                              .has_current_digest = true,
                              .database_has_release = true};

TEST(SpecTest, RecoveryEndsInSyncOrWithARequest) {
  EXPECT_TRUE(HasRecovered(kInSync));
  EXPECT_TRUE(HasRecovered({.names_a_lost_pod = true}));
  EXPECT_FALSE(HasRecovered({}));
}

TEST(SpecTest, InSyncNeedsEachOfItsFacts) {
  for (const auto fact : {&Recovery::is_ready, &Recovery::is_idle, &Recovery::has_proof,
                          &Recovery::is_unresolved, &Recovery::has_observed_its_spec,
                          &Recovery::has_current_digest, &Recovery::database_has_release}) {
    Recovery resource = kInSync;
    resource.*fact = !(resource.*fact);
    EXPECT_FALSE(HasRecovered(resource));
  }
}

TEST(SpecTest, ALastingFailureAsksForAPersonIfItIsShownAndWaits) {
  constexpr LastingFailure kWaiting = {
      .is_in_force = true, .is_shown = true, .next_attempt_waits = true};
  EXPECT_TRUE(HasRecovered({.failure = kWaiting}));
  for (const auto fact : {&LastingFailure::is_in_force, &LastingFailure::is_shown,
                          &LastingFailure::next_attempt_waits}) {
    LastingFailure failure = kWaiting;
    failure.*fact = false;
    EXPECT_FALSE(HasRecovered({.failure = failure}));
  }
  EXPECT_FALSE(HasRecovered({.is_ready = true, .failure = kWaiting}));
  EXPECT_FALSE(HasRecovered({.is_deleted = true, .failure = kWaiting}));
}

TEST(SpecTest, OnlyAPlanOfTheCurrentDigestAsksForAnApproval) {
  constexpr Rest kAsks = {.accepts_an_approval = true};
  EXPECT_TRUE(HasRecovered({.has_current_digest = true, .rest = kAsks}));
  EXPECT_FALSE(HasRecovered({.rest = kAsks}));
}

TEST(SpecTest, AWarningAsksForAPersonOnlyIfItIsDelivered) {
  EXPECT_TRUE(HasRecovered({.warns_of_obstacle_to_pass = true, .warnings_are_delivered = true}));
  EXPECT_FALSE(HasRecovered({.warns_of_obstacle_to_pass = true}));
}

}  // namespace
}  // namespace model::guarantees
