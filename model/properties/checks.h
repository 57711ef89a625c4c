// The individual property checks and their shared helpers, grouped by source file. Each property is
// checked in exactly one file. Code outside this directory should use checker.h.

#ifndef MODEL_PROPERTIES_CHECKS_H_
#define MODEL_PROPERTIES_CHECKS_H_

#include "model/guarantees/authorization.h"
#include "model/passes/check_context.h"
#include "model/properties/findings.h"
#include "sim/actors.h"

namespace model {

// The suffix of a check shows when it runs: `OfState` in every state, `OfAct` after a user action,
// `Sent` for every write request, `Stored` for every stored write, `Changed` for every stored
// update of the resource itself, and `Ended` for every completed pass.

// The guarantees, at the end of a pass (judge.cc).
void JudgeIdleResource(const PassContext& context, Findings& findings);

// Job dispatch (check_dispatch.cc).
// Whether the finalizer was missing before the write, and the pass has had no turn to restore it.
bool AwaitsItsFinalizer(const CheckContext& context);
void CheckDispatchOfState(const sim::World& world, const ResourceView& view, Findings& findings);
void CheckDispatchSent(const CheckContext& context, Findings& findings);
void CheckDispatchStored(const CheckContext& context, Findings& findings);
void CheckDispatchChanged(const CheckContext& context, Findings& findings);
// Checks that `digest`, the Pod template digest of the Apply Job `sent`, matches the claim's
// admission snapshot. Comparer supplies it, because computing it needs the code under test.
void CheckDispatchedTemplate(const ResourceView& view, const lifecycle::api::Job& sent,
                             const std::string& digest, Findings& findings);

// Authorization by plan, policy and approval (check_authorization.cc).
void CheckAuthorizationOfState(const sim::World& world, Findings& findings);
void CheckAuthorizationOfAct(const sim::World& before, const sim::World& after,
                             const sim::WorldStep& act, Findings& findings);
void CheckAuthorizationStored(const CheckContext& context, Findings& findings);
void CheckAuthorizationChanged(const CheckContext& context, Findings& findings);
void CheckAuthorizationEnded(const PassContext& context, Findings& findings);
// Returns why the resource's plan is outdated, or an empty string if its inputs are unchanged.
std::string PlanMoved(const sim::World& world, const ResourceView& resource);

// Whether every chunk of a schema's plan is stored. Always true for a migration.
bool HasAllChunks(const sim::World& world, const ResourceView& view);
// Returns why the verification policy is no longer the one with this UID and digest, or an empty
// string.
std::string PolicyMoved(const sim::World& world, const std::string& space,
                        const lifecycle::api::ConfigMapKeySelector& selector,
                        const std::string& uid, const std::string& digest);
// Whether the plan can be projected: no foreign ConfigMap has the name of one of its chunks
// (give-up-an-occupied-projection).
bool CanBeProjected(const sim::World& world, const ResourceView& resource);
bool CanBeProjected(const sim::World& world, const lifecycle::api::PtahSchemaPlan& plan);
// Returns why a migration history needs user intervention (classify-the-history), or an empty
// string.
std::string HistoryRefused(const sim::World& world, const sim::Reading& reading);

// Use and expiry of approvals (check_decisions.cc).
void CheckDecisionsStored(const CheckContext& context, Findings& findings);
void CheckDecisionsChanged(const CheckContext& context, Findings& findings);
// Expects each approval or acknowledgment created by `act` to name the user who sent it, whatever
// the request claimed (lifecycle/api/schema.proto).
void ExpectAuthenticAuthor(Property property, const sim::World& before, const sim::World& after,
                           const sim::WorldStep& act, Findings& findings);

// Whether a read-only Job may still access its database: it can start a Pod, or one of its Pods has
// neither stopped nor passed its deadline.
bool MayStillRead(const CheckContext& context, const std::string& job_name,
                  const std::string& job_uid);

// Leases (check_lease.cc).
void CheckLeaseStored(const CheckContext& context, Findings& findings);
void CheckLeaseChanged(const CheckContext& context, Findings& findings);
// Checks that a pass stores nothing between a failed attempt to hold a Lease and a successful one.
void CheckLeaseConfirmed(const PassRecord& record, Findings& findings);
// Checks that a completed pass performed or recorded each release that its design does not stage.
void CheckUnstagedReleases(const PassRecord& record, Findings& findings);
void CheckLeaseEnded(const PassContext& context, Findings& findings);
// Whether `lease` lacks the duration or the time from which a claimant could tell its expiry.
bool NeverExpires(const lifecycle::api::Lease& lease);
// Returns the operation that holds `lease`, or null.
const sim::OperationTruth* HolderOf(const sim::World& world, const lifecycle::api::Lease& lease);
// Whether another operation was the last to change the database that a schema's `apply` opened, so
// that its open proof must not credit it.
bool WasOvertaken(const sim::World& world, const sim::OperationTruth& apply);
// Whether the process of the pass has observed `lease` unchanged for its full duration.
bool HasWatchedLapse(const PassTrace& trace, const lifecycle::api::Lease& lease, int64_t now_ms);
// Returns the Lease of another holder that a claim or a proof is waiting for after a fault-free
// pass, or null.
const lifecycle::api::Lease* AwaitedLease(const PassContext& context);

// Whether a migration's only trace of an unresolved run is a copy that cannot be read. The operator
// must rewrite the copy of a stored record, and account for a dispatched claim, without help.
bool HasUnreadableCopy(const ResourceView& view);
// Returns how the pass failed to keep an open proof's Lease alive, an empty string if it succeeded,
// or nullopt if it was not required to.
std::optional<std::string> ProofRenewalError(const PassContext& context);

// Outcomes of Applies (check_outcome.cc).
void CheckOutcomeStored(const CheckContext& context, Findings& findings);
void CheckOutcomeChanged(const CheckContext& context, Findings& findings);
// Whether a write to a PtahSchema sets or changes status.applied.
bool AttributesApply(const CheckContext& context);
// Returns why `resource` may not set a cleanup TTL on `job`, or an empty string if it may.
std::string WhyNotCleanable(const CheckContext& context, const ResourceView& resource,
                            const lifecycle::api::Job& job);

// Outcomes taken from a termination summary (check_summary.cc).
void CheckSummaryChanged(const CheckContext& context, Findings& findings);

// Whether the claim's result must be ignored because its inputs or binding changed, it lost its
// Lease, or the resource is being deleted. `view` must have a claim.
bool IsUnreadable(const sim::World& world, const ResourceView& view, const sim::Process& process);

// Whether the claim's Job was replaced or its spec was edited, so its Pods are not valid evidence.
bool JobWasChanged(const sim::World& world, const lifecycle::api::Key& resource,
                   const lifecycle::api::ActiveOperation& claim);

// Returns why the claim's run has no trustworthy frame or summary, or an empty string if it has
// one.
std::string MissingReport(const CheckContext& context);

// Deletion, suspension, version skew and retries (check_lifecycle.cc).
void CheckLifecycleSent(const CheckContext& context, Findings& findings);
void CheckLifecycleStored(const CheckContext& context, Findings& findings);
void CheckLifecycleEnded(const PassContext& context, Findings& findings);

// Rotation of execution bindings (check_rotation.cc).
void CheckRotationSent(const CheckContext& context, Findings& findings);
void CheckRotationChanged(const CheckContext& context, Findings& findings);
void CheckRotationEnded(const PassContext& context, Findings& findings);

// Unknown outcomes and persistent rejections (check_unknown_outcome.cc).
void CheckUnknownOutcomeChanged(const CheckContext& context, Findings& findings);
// Checks that a completed pass reported each known migration outcome that it was forbidden to
// store.
void CheckRejectedOutcomes(const PassRecord& record, Findings& findings);
void CheckRefusalsEnded(const PassContext& context, Findings& findings);

// Admission to realms (check_realm.cc).
void CheckRealmEnded(const PassContext& context, Findings& findings);
// Whether the pass wrote a claim that only its stale cache allowed
// (take-the-census-from-the-cache).
bool ClaimedByStaleCensus(const PassContext& context);
void CheckRealmState(const sim::World& world, Findings& findings);
// Whether the realm refuses the resource and its status reports the correct reason.
bool IsRefusedByRealm(const sim::World& world, const ResourceView& view);
// Whether the manager's cache shows the resource's realm as contested or not granted.
bool CensusRefuses(const PassContext& context);

// Outcome records, their copies and acknowledgments (check_record.cc).
void CheckRecordOfState(const sim::World& world, const ResourceView& view,
                        const Concessions& concessions, Findings& findings);
void CheckRecordChanged(const CheckContext& context, Findings& findings);
void CheckAcknowledgmentStored(const CheckContext& context, Findings& findings);
void CheckAcknowledgmentOfAct(const sim::World& before, const sim::World& after,
                              const sim::WorldStep& act, Findings& findings);

// A user's settlement of a proof (check_settlement.cc).
void CheckSettlementStored(const CheckContext& context, Findings& findings);

// Telemetry of a completed pass (check_telemetry.cc).
void CheckTelemetry(const PassRecord& record, Findings& findings);

// Job configuration (check_job_config.cc).
void CheckJobConfigSent(const CheckContext& context, Findings& findings);

// Requeue delays and timeouts (check_waits.cc).
// Returns the largest difference between the wall clocks of two managers, retired ones included.
int64_t ClockSpreadMs(const sim::World& world);
// Returns the failure retry interval in milliseconds if the resource must wait it out, and else 0.
int64_t PauseAfterAFailureMs(const ResourceView& view);
void CheckWaitsEnded(const PassContext& context, Findings& findings);

// Status conditions (check_conditions.cc).
void CheckConditionsChanged(const CheckContext& context, Findings& findings);
void CheckConditionsEnded(const PassContext& context, Findings& findings);

// Whether the resource had a state version that the manager does not support when the pass began.
bool StartsNewer(const PassTrace& trace);
// Whether the status holds state of a later version than `supported`.
bool IsNewer(const ResourceView& view, int64_t supported);

// Liveness (check_recovery.cc).
void CheckRecoveryEnded(const PassContext& context, Findings& findings);
void CheckRecoveryStored(const CheckContext& context, Findings& findings);
// Whether the resource has work that it must finish even under suspension.
bool IsOwed(const ResourceView& view);
// Returns the most specific liveness property that the resource violates if it stays as it is.
Property RecoveryPropertyOf(const sim::World& world, const ResourceView& view);
// Counts the premise of each liveness property that applies to the resource.
void PremisesOfRecovery(const sim::World& world, const ResourceView& view, Findings& findings);

// A manager that cannot read a resource must not replace the one that can.
void CheckReleaseStart(const sim::World& world, const lifecycle::api::Configuration& release,
                       Findings& findings);

}  // namespace model

#endif  // MODEL_PROPERTIES_CHECKS_H_
