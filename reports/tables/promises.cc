// The operator's promises, with the code, properties and tests that support each.

#include "reports/tables/promises.h"

namespace reports {
namespace {

constexpr char kDecision[] =
    "A plan runs only while an approval decision references that exact plan, once per decision.";
constexpr char kInputs[] =
    "A claim stores a fingerprint of its inputs, which is checked before dispatch "
    "and again after its Job finishes.";
constexpr char kOneJob[] =
    "Once an Apply's Job may exist, no other Job is created for it under any name.";
constexpr char kRealm[] = "A database is held for as long as a run may still write to it.";
constexpr char kSharing[] =
    "A realm with more than one claimant is refused, unless all of them opt in to sharing.";
constexpr char kGrant[] =
    "A resource can claim a realm only with a grant; without one it blocks no other claimant.";
constexpr char kVersion[] = "An older manager never interprets state stored by a newer one.";

constexpr char kCensus[] = "lifecycle/dispatch/census_test.cc";
constexpr char kFence[] = "lifecycle/dispatch/fence_test.cc";

// The name of an upstream test.
constexpr char kUnlistedNamespaceTest[] = "TestAnUnlistedNamespaceIsRefusedAndBlocksNobody";

constexpr char kCensusPlace[] =
    "lifecycle/dispatch/census.cc, called from GateCensus of both families before any claim";
constexpr char kFencePlace[] =
    "lifecycle/dispatch/fence.cc: every pass, and the scan of all four kinds that carry a version";

std::vector<Promise> MakePromises() {
  std::vector<Promise> all;
  all.push_back({1,
                 kDecision,
                 "schema",
                 "lifecycle/schema/approvals.cc; Consume before the mark",
                 "the approval recorded in status.plan, by name and UID; Consumed on the approval",
                 "the approval goes stale with its plan, and a new plan waits for a new decision",
                 {"one-decision-one-dispatch", "only-the-authorized-plan", "spent-before-marked"},
                 {{"TestRecordedApprovalStaleIgnoresSameNameReplacementUID", "discard-the-plan",
                   "scenarios/what_if/schema/approvals.scripts"},
                  {"", "authorize-the-claim", "scenarios/what_if/schema/dispatch.scripts"}}});
  all.push_back({1,
                 kDecision,
                 "migration",
                 "lifecycle/migration/approvals.cc and claiming.cc; Consume before the mark",
                 "approvalRef and planRef in the claim, by name and UID; Consumed on the approval",
                 "the same; a plan also names the history it was selected against",
                 {"one-decision-one-dispatch", "only-the-authorized-plan", "spent-before-marked"},
                 {{"TestMigrationApplyClaimsTheApprovedPlan", "dispatch-over-four-passes",
                   "scenarios/what_if/migration/plans_and_approvals.scripts"}}});
  all.push_back(
      {2,
       kInputs,
       "schema",
       "lifecycle/schema/inputs.cc, checked in Authorize and when harvesting the result",
       "inputFingerprint in status.activeOperation",
       "undispatched: the plan is dropped and the database is observed again; dispatched: the "
       "outcome "
       "is unknown",
       {"only-the-authorized-plan", "changed-inputs-void-the-result"},
       {{"TestStalePlanEvidenceForcesFreshObservation", "discard-the-plan",
         "scenarios/what_if/schema/approvals.scripts"},
        {"", "leave-an-edited-run-unread", "scenarios/what_if/schema/executor.scripts"}}});
  all.push_back(
      {2,
       kInputs,
       "migration",
       "lifecycle/migration/inputs.cc and plan.cc, checked in Authorize and when harvesting the "
       "result",
       "inputFingerprint in status.activeOperation",
       "undispatched: the claim is dropped, as is an outdated plan; dispatched: the outcome is "
       "unknown",
       {"only-the-authorized-plan", "changed-inputs-void-the-result"},
       {{"TestMigrationApplyDiscardsAPlanTheEvidenceNoLongerSupports", "drop-the-migration-plan",
         "scenarios/what_if/migration/plans_and_approvals.scripts"},
        {"", "release-after-the-run", "scenarios/what_if/migration/end_of_a_run.scripts"}}});
  all.push_back(
      {3,
       kOneJob,
       "schema",
       "lifecycle/dispatch/driver.cc (refuse-a-second-dispatch); lifecycle/schema/outcome.cc",
       "dispatchStarted in the claim, then status.pendingObservation",
       "a reading of the database determines the Apply's effect before anything is planned",
       {"one-job-per-claim", "never-dispatched-twice"},
       {{"TestMissingDispatchedApplyJobForcesObservationWithoutRecreation", "give-the-create-time",
         "scenarios/what_if/schema/executor.scripts"}}});
  all.push_back(
      {3,
       kOneJob,
       "migration",
       "lifecycle/dispatch/driver.cc (refuse-a-second-dispatch); lifecycle/migration/settle.cc",
       "dispatchStarted in the claim, then status.unresolvedRun and its copy",
       "Blocked until a reading finds nothing left to run, or a user acknowledges the run",
       {"one-job-per-claim", "never-dispatched-twice", "unresolved-run-blocks"},
       {{"TestMigrationApplyIsNeverRecreatedOnceDispatched", "create-the-job",
         "scenarios/what_if/migration/plans_and_approvals.scripts"}}});
  all.push_back(
      {4,
       kRealm,
       "schema",
       "lifecycle/dispatch/realm.cc; lifecycle/schema/pass.cc, RetireClaim",
       "leaseEpoch in the claim or the proof, then status.pendingLockRelease",
       "held through the reading that settles the account; a pending release is performed by the "
       "next pass",
       {"one-executor-per-realm", "release-only-when-owed", "no-owed-release-forgotten",
        "realm-held-through-the-proof"},
       {{"TestPersistedTargetLockReleaseRecoversAfterManagerCrash", "release-the-realm",
         "scenarios/what_if/schema/leases.scripts"}}});
  all.push_back(
      {4,
       kRealm,
       "migration",
       "lifecycle/dispatch/evidence.cc, DispatchedApplyMayStillWrite; "
       "lifecycle/migration/retire.cc",
       "leaseEpoch in the claim, then status.pendingLockRelease",
       "the write that retires the claim stages a release if its Job can no longer write; "
       "otherwise the Lease expires after the executor's deadline",
       {"one-executor-per-realm", "release-only-when-owed", "no-owed-release-forgotten",
        "lease-outlives-the-executor"},
       {{"TestUncertainMigrationApplyKeepsTheDatabaseWhileItsPodMayRun", "release-after-the-run",
         "scenarios/what_if/migration/end_of_a_run.scripts"}}});
  all.push_back({5,
                 kSharing,
                 "schema",
                 kCensusPlace,
                 "each claimant's spec and the PtahRealm",
                 "Blocked, RealmConflict, rechecked within a minute",
                 {"contested-realm-starts-nothing"},
                 {{"TestSchemaBlocksOnAContestedRealmWithoutDispatchingAJob",
                   "refuse-a-contested-realm", "scenarios/what_if/schema/realms.scripts"}}});
  all.push_back({5,
                 kSharing,
                 "migration",
                 kCensusPlace,
                 "each claimant's spec and the PtahRealm",
                 "Blocked, RealmConflict, rechecked within a minute",
                 {"contested-realm-starts-nothing"},
                 {{"TestMigrationBlocksOnAContestedRealmWithoutDispatchingAJob",
                   "refuse-a-contested-realm", "scenarios/what_if/migration/realms.scripts"}}});
  all.push_back(
      {6,
       kGrant,
       "schema",
       kCensusPlace,
       "the namespace in a key's digest; the namespaces and the engine of the PtahRealm",
       "Blocked, RealmNotAuthorized, excluded from the census; a grant unblocks it within a minute",
       {"no-grant-no-job", "unadmitted-causes-no-conflict"},
       {{"TestSchemaRefusesARealmThatDoesNotAdmitItsNamespace", "follow-a-grant",
         "scenarios/what_if/schema/realms.scripts"},
        {kUnlistedNamespaceTest, "follow-a-grant", "scenarios/what_if/schema/realms.scripts"},
        {kUnlistedNamespaceTest, "CensusTest.ARealmCountsOnlyTheNamespacesItLists", kCensus},
        {"TestAGrantLiftsARefusalAtItsDeadline", "follow-a-grant",
         "scenarios/what_if/schema/realms.scripts"}}});
  all.push_back(
      {6,
       kGrant,
       "migration",
       kCensusPlace,
       "the namespace in a key's digest; the namespaces and the engine of the PtahRealm",
       "Blocked, RealmNotAuthorized, excluded from the census; a grant unblocks it within a minute",
       {"no-grant-no-job", "unadmitted-causes-no-conflict"},
       {{"TestMigrationRefusesARealmThatDoesNotAdmitItsNamespace", "follow-a-grant",
         "scenarios/what_if/migration/realms.scripts"},
        {kUnlistedNamespaceTest, "follow-a-grant", "scenarios/what_if/migration/realms.scripts"},
        {kUnlistedNamespaceTest, "CensusTest.ARealmCountsOnlyTheNamespacesItLists", kCensus},
        {"TestAKeyWrittenInAnotherNamespaceContestsNothing",
         "CensusTest.SameKeyInAnotherNamespaceDoesNotConflict", kCensus},
        {"TestAGrantLiftsARefusalAtItsDeadline", "follow-a-grant",
         "scenarios/what_if/migration/realms.scripts"}}});
  all.push_back({7,
                 kVersion,
                 "schema",
                 kFencePlace,
                 "controllerStateVersion in the binding, the plan, the applied record, the proof's "
                 "plan, and the plan object",
                 "the pass or the upgrade is refused, and the current release keeps running",
                 {"newer-state-is-untouched"},
                 {{"TestRuntimeVerifierRejectsStoredFutureControllerState",
                   "FenceTest.OneNewerObjectOfAnyKindInAnyNamespaceFailsTheUpgrade", kFence},
                  {"", "refuse-newer-state", "scenarios/what_if/schema/version_fence.scripts"}}});
  all.push_back(
      {7,
       kVersion,
       "migration",
       kFencePlace,
       "controllerStateVersion in the binding and the plan object",
       "the pass or the upgrade is refused, and the current release keeps running",
       {"newer-state-is-untouched"},
       {{"TestRuntimeVerifierRejectsStoredFutureControllerState",
         "FenceTest.OneNewerObjectOfAnyKindInAnyNamespaceFailsTheUpgrade", kFence},
        {"", "refuse-newer-state", "scenarios/what_if/migration/version_fence.scripts"}}});
  return all;
}

}  // namespace

const std::vector<Promise>& Promises() {
  static const std::vector<Promise>& promises = *new std::vector<Promise>(MakePromises());
  return promises;
}

}  // namespace reports
