#include "model/checks/verdict.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/schema.pb.h"
#include "model/guarantees/observe.h"
#include "model/guarantees/spec.h"
#include "model/scenarios/scenario.h"
#include "model/search/workbench.h"
#include "sim/apiserver/interner.h"
#include "sim/state/lease_watch.h"

namespace model {
namespace {

namespace api = lifecycle::api;

constexpr char kJobUid[] = "the-job-uid";

// One Apply of resource "a". Tests set the ground truth and the resource before and after a write,
// and get the verdicts as text.
class VerdictTest : public testing::Test {
 protected:
  VerdictTest() : realm_(api::DigestOf("realm")) {
    world_.now_ms = 1'000'000;
    Apply("op");
    sim::Database database;
    database.coordination_digest = realm_;
    database.identity_digest = "the planned one";
    for (const char* version : {"1", "2", "3"}) {
      database.files.push_back({.version = version, .statements = 2});
    }
    world_.truth.databases.emplace_back(database);
  }

  // The truth of an operation, which a test edits.
  sim::OperationTruth& Truth(const std::string& id) { return world_.truth.operations.Edit(id); }
  sim::Database& Database() { return world_.truth.databases[0].Edit(); }

  sim::OperationTruth& Apply(const std::string& id) {
    sim::OperationTruth& operation = Truth(id);
    operation.id = id;
    operation.type = api::operation::kApply;
    operation.mutating = true;
    operation.holder = id + "'s holder";
    operation.coordination_digest = realm_;
    operation.job_names = {id + "-job"};
    return operation;
  }
  sim::OperationTruth& Reading(const std::string& id) {
    sim::OperationTruth& operation = Apply(id);
    operation.type = api::operation::kHistory;
    operation.mutating = false;
    operation.reading = sim::Reading{};
    return operation;
  }
  // Now the operation can send SQL.
  void LetRun(const std::string& id) {
    sim::PodRun run;
    run.pod_uid = "a-pod";
    run.operation_id = id;
    run.state = sim::RunState::kRunning;
    world_.runs.push_back(run);
  }
  // Simulates one finished Pod with the given effects.
  void LetHaveRun(const std::string& id, std::vector<sim::FileEffect> effect, bool ok) {
    sim::OperationTruth& operation = Truth(id);
    operation.created = sim::Count::kOne;
    operation.marked = true;
    operation.executions = sim::Count::kOne;
    operation.job_uids = {kJobUid};
    operation.database = operation.planned_database = 0;
    operation.effect = std::move(effect);
    operation.finished_ok = ok;
  }

  template <class T>
  sim::Handle Stored(T object, const std::string& name) {
    object.mutable_metadata()->set_namespace_("team");
    object.mutable_metadata()->set_name(name);
    return interner_.Intern(api::KindOf<T>(), std::make_shared<const T>(object));
  }
  template <class T>
  void Put(T object, const std::string& name) {
    world_.Put({.object = Stored(std::move(object), name)});
  }

  template <class T>
  T Claimed(const std::string& id, const char* type = api::operation::kApply) {
    T resource;
    api::ActiveOperation* claim = resource.mutable_status()->mutable_active_operation();
    claim->set_id(id);
    claim->set_type(type);
    claim->set_target_identity_digest("the planned one");
    claim->set_lease_epoch("epoch");
    return resource;
  }
  template <class T>
  static T Unclaimed(T resource) {
    resource.mutable_status()->clear_active_operation();
    return resource;
  }
  static api::Lease Held(const std::string& holder) {
    api::Lease lease;
    lease.mutable_spec()->set_holder_identity(holder);
    (*lease.mutable_metadata()->mutable_annotations())[api::annotation::kLeaseEpoch] = "epoch";
    return lease;
  }

  // Returns the verdicts of one status patch, with the reason for any that is unsound.
  template <class T>
  std::string Change(const T& before, const T& after, WriteSet writes = {}) {
    return Of(Stored(before, "a"), Stored(after, "a"), writes);
  }
  // Returns the clauses of status-is-true that one status patch violates for "op".
  template <class T>
  std::string Untrue(const T& before, const T& after) {
    Truth("op").resource = {api::KindOf<T>(), "team", "a"};
    sim::World was = world_, is = world_;
    was.Put({.object = Stored(before, "a")});
    is.Put({.object = Stored(after, "a")});
    const Concessions concessions;
    const guarantees::Operation facts =
        guarantees::Observe({was, is, concessions, guarantees::Actor::kOperator}, Truth("op"));
    std::vector<absl::string_view> failed;
    for (const guarantees::Guarantee& guarantee : guarantees::Guarantees()) {
      if (guarantee.name != "status-is-true") continue;
      for (const guarantees::Clause& clause : guarantee.clauses) {
        if (!clause.predicate(facts).Holds()) failed.push_back(clause.name);
      }
    }
    return absl::StrJoin(failed, ", ");
  }
  std::string ChangeLease(const api::Lease& before, const api::Lease& after) {
    const std::string name = sim::LeaseNameOf(realm_);
    return Of(Stored(before, name), Stored(after, name), {});
  }
  std::string Create(const std::string& job) {
    api::Request request;
    request.verb = api::Verb::kCreate;
    request.key = {api::Kind::kJob, "team", job};
    SentWrite write;
    write.request = request;
    return Said(write);
  }

  sim::World world_;
  const std::string realm_;

 private:
  std::string Of(sim::Handle before, sim::Handle after, WriteSet writes) {
    api::Request request;
    request.verb = api::Verb::kPatch;
    request.key = before->key;
    SentWrite write;
    write.request = request;
    write.stored = true;
    write.before = before;
    write.after = after;
    write.writes = writes;
    return Said(write);
  }
  std::string Said(SentWrite& write) {
    write.world_before = write.world_after = std::make_shared<const sim::World>(world_);
    std::vector<std::string> said;
    for (const CheckedVerdict& checked : VerdictsOf(write)) {
      const sim::OperationTruth* operation = world_.truth.operations.Get(checked.operation);
      const bool is_exempt =
          checked.unsound && operation != nullptr &&
          guarantees::FindExemption("every-verdict-is-sound", checked.clause,
                                    guarantees::TransitionOf(write), *operation) != nullptr;
      said.push_back(absl::StrCat(VerdictName(checked.verdict), " of ", checked.operation,
                                  checked.unsound ? ", but " : "", checked.unsound.value_or(""),
                                  is_exempt ? " (excused)" : ""));
    }
    return absl::StrJoin(said, "; ");
  }

  sim::Interner interner_;
};

// --- dispatch ---

class DispatchVerdictTest : public VerdictTest {
 protected:
  DispatchVerdictTest() {
    Truth("op").resource = {api::Kind::kPtahSchema, "team", "a"};
    Truth("op").approval_uid = "approval";
    world_.truth.approvals.Edit("approval").consumed_by = "op";
    claimed_ = Claimed<api::PtahSchema>("op");
    claimed_.mutable_status()->mutable_active_operation()->set_dispatch_started(true);
    Put(claimed_, "a");
    Put(Held("op's holder"), sim::LeaseNameOf(realm_));
  }
  std::string Dispatch() { return Create("op-job"); }

  api::PtahSchema claimed_;
};

TEST_F(DispatchVerdictTest, IsSoundOnce) {
  EXPECT_EQ(Dispatch(), "dispatch of op");
  Truth("op").created = sim::Count::kOne;
  EXPECT_EQ(Dispatch(), "dispatch of op, but a Job of this claim was stored before");
}

TEST_F(DispatchVerdictTest, UnsoundWithACreateInFlight) {
  Truth("op").creates_in_flight = sim::Count::kOne;
  EXPECT_EQ(Dispatch(), "dispatch of op, but an earlier create may still be stored");
}

TEST_F(DispatchVerdictTest, NotWithoutTheMark) {
  claimed_.mutable_status()->mutable_active_operation()->clear_dispatch_started();
  Put(claimed_, "a");
  EXPECT_EQ(Dispatch(), "dispatch of op, but the claim is not marked as dispatched");
}

TEST_F(DispatchVerdictTest, NotForAnotherClaim) {
  claimed_.mutable_status()->mutable_active_operation()->set_id("a later one");
  Put(claimed_, "a");
  EXPECT_EQ(Dispatch(), "dispatch of op, but the claim is gone");
}

TEST_F(DispatchVerdictTest, NotUnderAnotherHolderOrAcquisition) {
  Put(Held("another"), sim::LeaseNameOf(realm_));
  EXPECT_EQ(Dispatch(), "dispatch of op, but the stored Lease names another holder");
  Put(Held("op's holder"), sim::LeaseNameOf(realm_));
  claimed_.mutable_status()->mutable_active_operation()->set_lease_epoch("an older one");
  Put(claimed_, "a");
  EXPECT_EQ(Dispatch(), "dispatch of op, but the stored Lease has another epoch");
}

TEST_F(DispatchVerdictTest, UnsoundWhileAnotherApplyCanRun) {
  Apply("other");
  LetRun("other");
  EXPECT_EQ(Dispatch(), "dispatch of op, but another operation of the realm can still run: other");
  Truth("other").coordination_digest = api::DigestOf("another realm");
  EXPECT_EQ(Dispatch(), "dispatch of op");
}

TEST_F(DispatchVerdictTest, ARemovedLeaseExcusesOnlyTheOverlapWithItsHolder) {
  Apply("evicted").lease_removed = true;
  LetRun("evicted");
  EXPECT_EQ(Dispatch(),
            "dispatch of op, but another operation of the realm can still run: evicted (excused)");
  Apply("other");
  LetRun("other");
  EXPECT_EQ(Dispatch(), "dispatch of op, but another operation of the realm can still run: other");
}

TEST_F(DispatchVerdictTest, NotUnderAnApprovalThatAnotherUsed) {
  world_.truth.approvals.Edit("approval").spent_by = {"other"};
  EXPECT_EQ(Dispatch(), "dispatch of op, but its approval authorized another operation's Job");
}

TEST_F(DispatchVerdictTest, UnsoundWithAnUnreservedName) {
  EXPECT_EQ(Create("some-job"), "dispatch of , but no claim ever reserved this name");
}

TEST_F(DispatchVerdictTest, AReadingProvesNothingWhileItsApplyCanRun) {
  Reading("reading").resource = {api::Kind::kPtahSchema, "team", "a"};
  claimed_.mutable_status()->mutable_pending_observation()->set_apply_operation_id("op");
  Put(claimed_, "a");
  EXPECT_EQ(Create("reading-job"), "dispatch, read-only of reading");
  LetRun("op");
  EXPECT_EQ(Create("reading-job"),
            "dispatch, read-only of reading, but the Apply to be proved can still run");
}

// --- the claim ---

TEST_F(VerdictTest, AMarkIsWithdrawnWhenNothingWasOrWillBeStored) {
  const auto before = [&] {
    auto marked = Claimed<api::PtahMigration>("op");
    marked.mutable_status()->mutable_active_operation()->set_dispatch_started(true);
    return marked;
  }();
  const auto after = Claimed<api::PtahMigration>("op");
  EXPECT_EQ(Change(before, after), "withdraw of op");
  Truth("op").creates_in_flight = sim::Count::kOne;
  EXPECT_EQ(Change(before, after),
            "withdraw of op, but a create of this claim may still be stored");
  Truth("op").created = sim::Count::kOne;
  EXPECT_EQ(Change(before, after), "withdraw of op, but a Job of this claim was stored");
}

TEST_F(VerdictTest, AUidIsOfTheOneJobThatWasReadBack) {
  const auto before = Claimed<api::PtahMigration>("op");
  auto after = before;
  after.mutable_status()->mutable_active_operation()->set_job_uid(kJobUid);
  EXPECT_EQ(Change(before, after), "adopt of op, but no Job of this claim has that UID");
  Truth("op").job_uids = {kJobUid};
  Truth("op").created = sim::Count::kMore;
  EXPECT_EQ(Change(before, after), "adopt of op, but more than one Job of this claim was stored");
  Truth("op").created = sim::Count::kOne;
  EXPECT_EQ(Change(before, after), "adopt of op, but the Job was never read back");
  Truth("op").read_back = {kJobUid};
  EXPECT_EQ(Change(before, after),
            "adopt of op, but the Job is not the claim's: there is no claim");
}

TEST_F(VerdictTest, OnlyAReadingGetsASecondAttempt) {
  const auto before = Claimed<api::PtahMigration>("op");
  auto after = before;
  after.mutable_status()->mutable_active_operation()->set_attempt(2);
  EXPECT_EQ(Change(before, after), "retry of op, but a mutating claim gets no second attempt");
  Reading("op");
  EXPECT_EQ(Change(before, after), "retry of op");
}

TEST_F(VerdictTest, AnApplyIsDiscardedWhenNothingWasOrWillBeStored) {
  const auto before = Claimed<api::PtahMigration>("op");
  EXPECT_EQ(Change(before, Unclaimed(before), Write::kClaimDiscarded), "discard of op");
  Truth("op").creates_in_flight = sim::Count::kOne;
  EXPECT_EQ(Change(before, Unclaimed(before), Write::kClaimDiscarded),
            "discard of op, but a create of this claim may still be stored");
  Truth("op").created = sim::Count::kOne;
  EXPECT_EQ(Change(before, Unclaimed(before), Write::kClaimDiscarded),
            "discard of op, but a Job of this claim was stored");
}

TEST_F(VerdictTest, AReadingIsDiscardedAtAnyTime) {
  Reading("op").created = sim::Count::kOne;
  const auto before = Claimed<api::PtahMigration>("op", api::operation::kHistory);
  EXPECT_EQ(Change(before, Unclaimed(before), Write::kClaimDiscarded), "discard of op");
  EXPECT_EQ(Change(before, Unclaimed(before), Write::kHistoryRecorded), "")
      << "it came to its result";
}

// --- accounts ---

class SchemaAccountTest : public VerdictTest {
 protected:
  static api::PtahSchema Proving(const char* outcome) {
    api::PtahSchema schema;
    auto* proof = schema.mutable_status()->mutable_pending_observation();
    proof->set_apply_operation_id("op");
    proof->set_outcome(outcome);
    return schema;
  }
  std::string Account(const char* outcome) {
    return Change(Claimed<api::PtahSchema>("op"), Proving(outcome));
  }
  std::string Succeeded() { return Account(api::proof_outcome::kApplySucceeded); }
  std::string UntrueOfSuccess() {
    return Untrue(Claimed<api::PtahSchema>("op"), Proving(api::proof_outcome::kApplySucceeded));
  }
};

TEST_F(SchemaAccountTest, SuccessRequiresOneCompletedExecutor) {
  LetHaveRun("op", {{.version = "", .committed = 2, .recorded = true}}, true);
  EXPECT_EQ(Succeeded(), "accounted of op");
  EXPECT_EQ(UntrueOfSuccess(), "");
  Truth("op").finished_ok = false;
  EXPECT_EQ(UntrueOfSuccess(), "outcome");
  Truth("op").executions = sim::Count::kMore;
  EXPECT_EQ(Succeeded(), "accounted of op, but not exactly one executor ran");
}

TEST_F(SchemaAccountTest, OnlyACompletedRunIsCredited) {
  api::PtahSchema credited;
  api::AppliedRecord& applied = *credited.mutable_status()->mutable_applied();
  applied.set_target_identity_digest("the planned one");
  LetHaveRun("op", {{.version = "", .committed = 2, .recorded = true}}, true);
  EXPECT_EQ(Untrue(Proving(api::proof_outcome::kOutcomeUnknown), credited), "");
  LetHaveRun("op", {{.version = "", .committed = 1}}, false);
  EXPECT_EQ(Untrue(Proving(api::proof_outcome::kOutcomeUnknown), credited), "credit");
  applied.mutable_plan_ref()->set_uid("of another plan");
  EXPECT_EQ(Untrue(Proving(api::proof_outcome::kOutcomeUnknown), credited), "credit, description");
}

TEST_F(SchemaAccountTest, SuccessIsOfARunThatEnded) {
  LetHaveRun("op", {{.version = "", .committed = 2}}, true);
  LetRun("op");
  EXPECT_EQ(Succeeded(), "accounted of op, but the run can still send SQL");
}

TEST_F(SchemaAccountTest, SuccessIsInThePlannedDatabase) {
  LetHaveRun("op", {{.version = "", .committed = 2, .recorded = true}}, true);
  Truth("op").planned_database = 1;
  EXPECT_EQ(UntrueOfSuccess(), "database");
}

TEST_F(SchemaAccountTest, UnknownRequiresAPossibleDispatch) {
  EXPECT_EQ(Account(api::proof_outcome::kOutcomeUnknown),
            "unaccounted of op, but nothing was ever marked or created");
  Truth("op").marked = true;
  EXPECT_EQ(Account(api::proof_outcome::kOutcomeUnknown), "unaccounted of op");
}

class MigrationAccountTest : public VerdictTest {
 protected:
  std::string UntrueOf(const char* outcome, std::vector<int64_t> versions) {
    const auto before = Claimed<api::PtahMigration>("op");
    auto after = Unclaimed(before);
    api::RunRecord* run = after.mutable_status()->mutable_last_run();
    run->set_outcome(outcome);
    for (const int64_t version : versions) run->add_applied_versions(version);
    run->set_job_uid(kJobUid);
    return Untrue(before, after);
  }
  static sim::FileEffect Applied(const char* version) {
    return {.version = version, .committed = 2, .recorded = true};
  }
};

TEST_F(MigrationAccountTest, AppliedNamesWhatWasApplied) {
  LetHaveRun("op", {Applied("1"), Applied("2")}, true);
  EXPECT_EQ(UntrueOf(api::run_outcome::kApplied, {1, 2}), "");
  EXPECT_EQ(UntrueOf(api::run_outcome::kApplied, {1, 3}), "files");
  EXPECT_EQ(UntrueOf(api::run_outcome::kApplied, {}), "files");
  Truth("op").finished_ok = false;
  EXPECT_EQ(UntrueOf(api::run_outcome::kApplied, {1, 2}), "outcome");
}

TEST_F(MigrationAccountTest, VersionsComeFromTheOpenedDatabaseInAnyRealm) {
  LetHaveRun("op", {Applied("1")}, true);
  Truth("op").coordination_digest = "an edited coordination key";
  EXPECT_EQ(UntrueOf(api::run_outcome::kApplied, {1}), "");
  EXPECT_EQ(UntrueOf(api::run_outcome::kApplied, {}), "files");
}

// A termination summary holds at most two versions.
TEST_F(MigrationAccountTest, ThreeNeedNotBeNamed) {
  LetHaveRun("op", {Applied("1"), Applied("2"), Applied("3")}, true);
  EXPECT_EQ(UntrueOf(api::run_outcome::kApplied, {}), "");
}

TEST_F(MigrationAccountTest, FailedLeftNothingHalfDone) {
  LetHaveRun("op", {Applied("1"), {.version = "2"}}, false);
  EXPECT_EQ(UntrueOf(api::run_outcome::kFailed, {1}), "");
  EXPECT_EQ(UntrueOf(api::run_outcome::kFailed, {}), "files");
  Truth("op").effect[1].committed = 1;
  EXPECT_EQ(UntrueOf(api::run_outcome::kFailed, {1}), "outcome");
}

TEST_F(MigrationAccountTest, UpToDateAppliedNothing) {
  LetHaveRun("op", {{.version = "1"}}, true);
  EXPECT_EQ(UntrueOf(api::run_outcome::kUpToDate, {}), "");
  Truth("op").effect = {Applied("1")};
  EXPECT_EQ(UntrueOf(api::run_outcome::kUpToDate, {1}), "outcome");
}

TEST_F(MigrationAccountTest, UnresolvedRequiresAPossibleDispatch) {
  const auto before = Claimed<api::PtahMigration>("op");
  auto after = Unclaimed(before);
  api::UnresolvedRun* record = after.mutable_status()->mutable_unresolved_run();
  record->set_operation_id("op");
  record->set_outcome(api::run_outcome::kPartial);
  EXPECT_EQ(Change(before, after, Write::kRunAccounted),
            "partial of op, but nothing was ever marked or created");
  Truth("op").created = sim::Count::kOne;
  EXPECT_EQ(Change(before, after, Write::kRunAccounted), "partial of op");
  record->set_outcome(api::run_outcome::kUnknown);
  EXPECT_EQ(Change(before, after, Write::kRunAccounted), "unaccounted of op");
}

// --- the realm ---

TEST_F(VerdictTest, AReleaseIsStagedWhenNothingCanRunAndNoProofIsLeft) {
  const api::PtahSchema before;
  auto after = before;
  after.mutable_status()->mutable_pending_lock_release()->set_operation_id("op");
  EXPECT_EQ(Change(before, after), "stage a release of op");
  after.mutable_status()->mutable_pending_observation();
  EXPECT_EQ(Change(before, after), "stage a release of op, but a proof still needs the realm");
  LetRun("op");
  EXPECT_EQ(Change(before, after), "stage a release of op, but the Lease holder can still run");
}

TEST_F(VerdictTest, ReleaseRequiresAMatchingRecord) {
  constexpr char kNotOwed[] = "release of op, but no pendingLockRelease matches this holder";
  const std::string holder = api::HolderIdentity("the-schema-uid", "op");
  world_.truth.operations.Edit("op").holder = holder;
  const api::Lease held = Held(holder);
  const api::Lease released = Held("");
  EXPECT_EQ(ChangeLease(held, released), kNotOwed);
  api::PtahSchema owing;
  owing.mutable_metadata()->set_uid("the-schema-uid");
  api::PendingLockRelease& release = *owing.mutable_status()->mutable_pending_lock_release();
  const auto verdict = [&] {
    Put(owing, "a");
    return ChangeLease(held, released);
  };
  release.set_operation_id("another");
  release.set_lease_epoch("epoch");
  EXPECT_EQ(verdict(), kNotOwed);
  release.set_operation_id("op");
  release.set_lease_epoch("an older one");
  EXPECT_EQ(verdict(), "release of op");
  owing.mutable_status()->mutable_active_operation()->set_id("op");
  EXPECT_EQ(verdict(), kNotOwed) << "its next attempt may have taken the Lease";
  release.set_lease_epoch("epoch");
  EXPECT_EQ(verdict(), "release of op");
  LetRun("op");
  EXPECT_EQ(ChangeLease(held, released), "release of op, but the Lease holder can still run");
}

TEST_F(VerdictTest, TakeoverRequiresAStoppedHolder) {
  EXPECT_EQ(ChangeLease(Held("op's holder"), Held("another")), "take over of op");
  EXPECT_EQ(ChangeLease(Held("op's holder"), Held("op's holder")), "") << "a renewal";
  EXPECT_EQ(ChangeLease(Held(""), Held("op's holder")), "") << "it had no holder";
  LetRun("op");
  EXPECT_EQ(ChangeLease(Held("op's holder"), Held("another")),
            "take over of op, but the Lease holder can still run");
}

// --- settling ---

class ProofVerdictTest : public VerdictTest {
 protected:
  ProofVerdictTest() {
    LetHaveRun("op", {{.version = "", .committed = 2}}, true);
    Reading("plan").reading->declared = true;
    Database().last_changed_by = "op";
    before_ = Claimed<api::PtahSchema>("plan", api::operation::kPlan);
    before_.mutable_status()->mutable_pending_observation()->set_apply_operation_id("op");
    after_ = Unclaimed(before_);
    after_.mutable_status()->clear_pending_observation();
    after_.mutable_status()->set_phase(api::phase::kInSync);
  }
  std::string Settle() { return Change(before_, after_, Write::kProofSettled); }

  api::PtahSchema before_;
  api::PtahSchema after_;
};

TEST_F(ProofVerdictTest, InSyncRequiresAMatchingDatabase) {
  EXPECT_EQ(Settle(), "settle of op");
  Truth("plan").reading->declared = false;
  EXPECT_EQ(Settle(), "settle of op, but the database did not match the schema when read");
  after_.mutable_status()->set_phase(api::phase::kAwaitingApproval);
  EXPECT_EQ(Settle(), "settle of op") << "a plan with changes says so";
}

TEST_F(ProofVerdictTest, NotWhileTheApplyCanRun) {
  LetRun("op");
  EXPECT_EQ(Settle(), "settle of op, but the Apply can still run");
}

TEST_F(ProofVerdictTest, OnlyByAPlan) {
  before_.mutable_status()->mutable_active_operation()->set_type(api::operation::kObserve);
  EXPECT_EQ(Settle(), "settle of op, but no Plan ended the proof");
}

TEST_F(ProofVerdictTest, OnlyWhatSucceededIsAttributed) {
  after_.mutable_status()->mutable_applied()->set_plan_fingerprint("plan");
  EXPECT_EQ(Settle(), "settle of op; attribute of op");
  Database().last_changed_by = "rival";
  EXPECT_EQ(Settle(), "settle of op; attribute of op, but the database was changed since by rival");
  Truth("op").finished_ok = false;
  EXPECT_EQ(Settle(), "settle of op; attribute of op, but no Apply completed");
}

TEST_F(ProofVerdictTest, ADispatchedApplyMayBecomeUnknown) {
  auto doubted = before_;
  doubted.mutable_status()->mutable_pending_observation()->set_outcome(
      api::proof_outcome::kOutcomeUnknown);
  EXPECT_EQ(Change(before_, doubted), "unaccounted of op");
}

class UnresolvedVerdictTest : public VerdictTest {
 protected:
  UnresolvedVerdictTest() {
    LetHaveRun("op", {}, false);
    settled_.mutable_metadata()->set_namespace_("team");
    settled_.mutable_metadata()->set_uid("the-migration-uid");
    unresolved_ = settled_;
    unresolved_.mutable_status()->mutable_unresolved_run()->set_operation_id("op");
  }
  // The history claim that reads, and its result.
  std::string SettleByReading() {
    auto before = unresolved_;
    *before.mutable_status()->mutable_active_operation() =
        Claimed<api::PtahMigration>("reading", api::operation::kHistory)
            .status()
            .active_operation();
    return Change(before, settled_, Write::kHistoryRecorded);
  }
  std::string Acknowledge() {
    auto after = settled_;
    auto* resolved = after.mutable_status()->mutable_resolved_run();
    resolved->mutable_acknowledgment_ref()->set_name("word");
    resolved->mutable_acknowledgment_ref()->set_uid("the-word-uid");
    resolved->mutable_acknowledged_by()->set_username("ann");
    return Change(unresolved_, after, Write::kRunAcknowledged);
  }

  api::PtahMigration unresolved_;
  api::PtahMigration settled_;
};

TEST_F(UnresolvedVerdictTest, AReadingSawEveryFileRecorded) {
  Reading("reading").reading->pending = true;
  EXPECT_EQ(SettleByReading(),
            "settle by reading of op, but the reading saw files that are not recorded applied");
  LetRun("op");
  Truth("reading").reading->pending = false;
  Truth("reading").reading->recorded = {"1", "2", "3"};
  EXPECT_EQ(SettleByReading(), "settle by reading of op") << "nothing is left to change";
  Truth("reading").reading->dirty = true;
  world_.runs.clear();
  EXPECT_EQ(SettleByReading(),
            "settle by reading of op, but the reading saw files that are not recorded applied");
}

TEST_F(UnresolvedVerdictTest, AReadingOfAnEarlierReleaseSettlesOnlyARunThatLeftNothing) {
  constexpr char kUnsound[] =
      "settle by reading of op, but the run has changed, or can still change, a file that the "
      "reading did not see applied";
  LetHaveRun("op", {{.version = "2"}}, false);
  Reading("reading").reading->recorded = {"1"};
  EXPECT_EQ(SettleByReading(), "settle by reading of op");

  Database().files[1].committed = 1;
  EXPECT_EQ(SettleByReading(), kUnsound);
  Database().files[1].committed = 0;
  LetRun("op");
  EXPECT_EQ(SettleByReading(), kUnsound);
  Truth("reading").reading->recorded = {"1", "2"};
  EXPECT_EQ(SettleByReading(), "settle by reading of op");
}

TEST_F(UnresolvedVerdictTest, AFileCountsOnTheDatabaseOfEachExecutor) {
  world_.truth.databases.emplace_back(sim::Database(Database()));
  LetHaveRun("op", {{.version = "2"}}, false);
  Truth("op").database = 1;  // Its first executor was misrouted.
  Reading("reading").reading->recorded = {"1"};
  Database().files[1].committed = 1;
  EXPECT_EQ(SettleByReading(), "settle by reading of op") << "it never opened the planned one";

  Truth("op").executions = sim::Count::kMore;
  EXPECT_EQ(SettleByReading(),
            "settle by reading of op, but the run has changed, or can still change, a file that "
            "the reading did not see applied");
  Database().files[1].committed = 0;
  EXPECT_EQ(SettleByReading(), "settle by reading of op");
}

TEST_F(UnresolvedVerdictTest, SettlingRequiresAReading) {
  Reading("reading").reading.reset();
  EXPECT_EQ(SettleByReading(), "settle by reading of op, but nothing was read");
}

TEST_F(UnresolvedVerdictTest, APersonNamedTheRun) {
  EXPECT_EQ(Acknowledge(), "acknowledge of op, but it is not stored");
  api::PtahMigrationRunAcknowledgment word;
  word.mutable_metadata()->set_uid("the-word-uid");
  word.mutable_spec()->set_operation_id("another");
  Put(word, "word");
  EXPECT_EQ(Acknowledge(), "acknowledge of op, but it names another run");
  word.mutable_spec()->set_operation_id("op");
  Put(word, "word");
  EXPECT_EQ(Acknowledge(), "acknowledge of op, but it names another migration");
  word.mutable_spec()->mutable_migration_ref()->set_uid("the-migration-uid");
  Put(word, "word");
  EXPECT_EQ(Acknowledge(), "acknowledge of op, but admission recorded no user on it");
  word.mutable_spec()->mutable_acknowledged_by()->set_username("bob");
  word.mutable_spec()->set_mutation_request_uid("a-request-uid");
  Put(word, "word");
  EXPECT_EQ(Acknowledge(), "acknowledge of op, but a different user gave it");
  word.mutable_spec()->mutable_acknowledged_by()->set_username("ann");
  Put(word, "word");
  EXPECT_EQ(Acknowledge(), "acknowledge of op");
}

TEST_F(UnresolvedVerdictTest, OnlyAnUnsettledRunIsRestored) {
  EXPECT_EQ(Change(settled_, unresolved_, Write::kRecordRestored), "restore of op");
  Truth("op").open = false;
  EXPECT_EQ(Change(settled_, unresolved_, Write::kRecordRestored),
            "restore of op, but the run is settled");
}

// --- finalizer removal ---

class FinalizerVerdictTest : public VerdictTest {
 protected:
  template <class T>
  std::string LetGo(const T& resource) {
    const api::Kind kind = api::KindOf<T>();
    Truth("op").resource = {kind, "team", "a"};
    Truth("op").family =
        kind == api::Kind::kPtahSchema ? sim::Family::kSchema : sim::Family::kMigration;
    return Change(resource, resource, Write::kFinalizerRemoved);
  }
};

TEST_F(FinalizerVerdictTest, GoesWhenEveryAccountIsSettled) {
  EXPECT_EQ(LetGo(api::PtahSchema()), "finalizer off of , but an account of the resource is open");
  Truth("op").open = false;
  EXPECT_EQ(LetGo(api::PtahSchema()), "finalizer off of ");
}

TEST_F(FinalizerVerdictTest, AMigrationsUnresolvedRunIsAnnounced) {
  api::PtahMigration migration;
  EXPECT_EQ(LetGo(migration), "finalizer off of , but an account of the resource is open");
  migration.mutable_status()->mutable_unresolved_run()->set_operation_id("another");
  EXPECT_EQ(LetGo(migration), "finalizer off of , but an account of the resource is open");
  migration.mutable_status()->mutable_unresolved_run()->set_operation_id("op");
  EXPECT_EQ(LetGo(migration), "finalizer off of ");
  migration.mutable_status()->clear_unresolved_run();
  (*migration.mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] = "{}";
  EXPECT_EQ(LetGo(migration), "finalizer off of ") << "only its copy is left";
  migration.mutable_status()->mutable_active_operation()->set_id("op");
  EXPECT_EQ(LetGo(migration), "finalizer off of , but an account of the resource is open");
}

// --- end to end ---

// A Job of the real builder, which matches its claim.
TEST(VerdictOfARunTest, AJobThatWasReadBackAndMatchesIsRecorded) {
  const auto scenario = LoadScenario("scenarios/dispatch/migration-always.textproto");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const auto bench = Workbench::Make(*scenario, {});
  ASSERT_TRUE(bench.ok()) << bench.status();
  VerdictSet verdicts;
  sim::World world = (*bench)->initial();
  while (sim::IsDue(world, world.processes[0], world.processes[0].work[0])) {
    const PassRecord record = (*bench)->runner().Record(world, {0, 0});
    for (const SentWrite& write : record.writes) {
      for (const CheckedVerdict& checked : VerdictsOf(write)) {
        verdicts.Add(checked.verdict);
        EXPECT_EQ(checked.unsound, std::nullopt);
      }
    }
    world = (*bench)->runner().NextState(record);
  }
  EXPECT_TRUE(verdicts.Has(Verdict::kDispatch));
  EXPECT_TRUE(verdicts.Has(Verdict::kRecord));
  EXPECT_FALSE(verdicts.Has(Verdict::kAdopt));
}

}  // namespace
}  // namespace model
