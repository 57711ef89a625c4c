// The judges of writes and passes, a file for each matter. Private to the judge (judge.h).

#ifndef MODEL_PROPERTIES_CHECKS_H_
#define MODEL_PROPERTIES_CHECKS_H_

#include "model/passes/check_context.h"
#include "model/properties/findings.h"
#include "sim/actors.h"

namespace model {

// `OfState`: of every state; `Sent`: of every write that was sent; `Stored`: of every one that was
// stored; `Changed`: of every one that changed the resource itself; `Ended`: of a pass.

// One Job for one authorized claim (judge_dispatch.cc).
void CheckDispatchOfState(const sim::World& world, const ResourceView& view, Findings& findings);
void CheckDispatchSent(const CheckContext& context, Findings& findings);
void CheckDispatchStored(const CheckContext& context, Findings& findings);
void CheckDispatchChanged(const CheckContext& context, Findings& findings);
// Checks that `digest`, the Pod template digest of the Apply Job `sent`, matches the claim's
// admission snapshot. Comparer supplies it, because computing it needs the code under test.
void CheckDispatchedTemplate(const ResourceView& view, const lifecycle::api::Job& sent,
                             const std::string& digest, Findings& findings);

// What authorizes it: plan, policy and one decision (judge_authorization.cc).
void CheckAuthorizationOfState(const sim::World& world, Findings& findings);
// An approval of the resource's plan was admitted.
void CheckAuthorizationOfAct(const sim::World& before, const sim::World& after,
                             const sim::WorldStep& act, Findings& findings);
void CheckAuthorizationStored(const CheckContext& context, Findings& findings);
void CheckAuthorizationChanged(const CheckContext& context, Findings& findings);
void CheckAuthorizationEnded(const PassContext& context, Findings& findings);
// Returns why neither the policy nor a decision lets the resource's plan run, `approved` or not;
// empty when one does.
std::string NotPermitted(const sim::World& world, const ResourceView& resource, bool approved);
// Returns why the plan that the resource names, or its claim carries out, is not what would be
// planned now, by everything it was made from; empty when it is.
std::string PlanMoved(const sim::World& world, const ResourceView& resource);
// Whether what a schema's plan would be handed over in is what the manager made of it, or is still
// to be made. Where something else stands there, nobody can use the plan
// (give-up-an-occupied-projection).
bool CanBeHandedOver(const sim::World& world, const ResourceView& resource);
// Returns why a person has to look at what a History read, before anything is planned from it or
// settled by it (classify-the-history); empty when nobody has to.
std::string HistoryRefused(const sim::World& world, const sim::Reading& reading);

// What becomes of an approval when its plan goes (judge_decisions.cc).
void CheckDecisionsStored(const CheckContext& context, Findings& findings);
void CheckDecisionsChanged(const CheckContext& context, Findings& findings);
// Expects each approval or acknowledgment created by `act` to name the user who sent it, whatever
// the request claimed (docs/lifecycle/objects.md#ptahschemaapproval).
void ExpectAuthenticAuthor(Property property, const sim::World& before, const sim::World& after,
                           const sim::WorldStep& act, Findings& findings);

// Whether what stands under a reading's name may still read its database: the Job may start a Pod,
// or one of its Pods, which outlive it, has not stopped and is within the bound of its own clock.
bool MayStillRead(const CheckContext& context, const std::string& job_name,
                  const std::string& job_uid);

// Who holds the realm, and when it is given back (judge_lease.cc).
void CheckLeaseStored(const CheckContext& context, Findings& findings);
void CheckLeaseChanged(const CheckContext& context, Findings& findings);
void CheckLeaseEnded(const PassContext& context, Findings& findings);
// Returns the operation that holds `lease`, or null.
const sim::OperationTruth* HolderOf(const sim::World& world, const lifecycle::api::Lease& lease);
// Whether `process` has observed `lease` unchanged for its full duration.
bool HasWatchedLapse(const sim::Process& process, const lifecycle::api::Lease& lease,
                     int64_t now_ms);
// Returns the Lease of another holder that an Apply is waiting for after a fault-free pass, or
// null.
const lifecycle::api::Lease* AwaitedLease(const PassContext& context);
// Returns how the pass failed to keep an open proof's Lease alive, an empty string if it succeeded,
// or nullopt if it was not required to.
std::optional<std::string> ProofRenewalError(const PassContext& context);

// The account of a run (judge_outcome.cc).
void CheckOutcomeStored(const CheckContext& context, Findings& findings);
void CheckOutcomeChanged(const CheckContext& context, Findings& findings);
// Whether a write to a PtahSchema sets or changes status.applied.
bool AttributesApply(const CheckContext& context);
// Returns why `resource` may not set a cleanup TTL on `job`, or an empty string if it may.
std::string NotToBeCleaned(const CheckContext& context, const ResourceView& resource,
                           const lifecycle::api::Job& job);

// Outcomes taken from a termination summary (check_summary.cc).
void CheckSummaryChanged(const CheckContext& context, Findings& findings);

// Whether a claim's run cannot be read any more, whatever it reports: its inputs or its binding
// moved, its realm changed hands, its resource goes, or its Job is another one. The view has a
// claim.
bool IsUnreadable(const sim::World& world, const ResourceView& view, const sim::Process& process);

// Whether somebody else than a manager has written on the spec of the Job under the name of a
// resource's claim, or put another one there, so that its Pods prove nothing.
bool JobWasChanged(const sim::World& world, const lifecycle::api::Key& resource,
                   const lifecycle::api::ActiveOperation& claim);

// Returns why there is no report to take the outcome of the claim's run from; empty when there is
// one.
std::string MissingReport(const CheckContext& context);

// Deletion, suspension, records that go, fences and retries (judge_lifecycle.cc).
void CheckLifecycleSent(const CheckContext& context, Findings& findings);
void CheckLifecycleStored(const CheckContext& context, Findings& findings);
void CheckLifecycleEnded(const PassContext& context, Findings& findings);

// Execution bindings and what an epoch leaves behind (judge_rotation.cc).
void CheckRotationSent(const CheckContext& context, Findings& findings);
void CheckRotationChanged(const CheckContext& context, Findings& findings);
void CheckRotationEnded(const PassContext& context, Findings& findings);

// Whether a doubt was needed; whether people hear of a refusal that lasts (judge_doubt.cc).
void CheckDoubtChanged(const CheckContext& context, Findings& findings);
void CheckRefusalsEnded(const PassContext& context, Findings& findings);

// Who may claim a realm, and what becomes of a refusal (judge_realm.cc).
void CheckRealmEnded(const PassContext& context, Findings& findings);
// Whether the pass wrote a claim that a census of the store would have refused, and that of its
// process's caches did not (take-the-census-from-the-cache).
bool ClaimedByAnOldCensus(const PassContext& context);
void CheckRealmState(const sim::World& world, Findings& findings);
// Whether the resource stands refused by its realm, and shows the reason that is true.
bool StandsRefused(const sim::World& world, const ResourceView& view);

// What a claim leaves; an unresolved run's record, its copy, and what settles it (judge_record.cc).
void CheckRecordOfState(const sim::World& world, const ResourceView& view, Findings& findings);
void CheckRecordChanged(const CheckContext& context, Findings& findings);
void CheckAcknowledgmentStored(const CheckContext& context, Findings& findings);
void CheckAcknowledgmentOfAct(const sim::World& before, const sim::World& after,
                              const sim::WorldStep& act, Findings& findings);

// What a Job is told of what its resource says (judge_told.cc).
void CheckJobConfigSent(const CheckContext& context, Findings& findings);

// What its conditions tell whoever reads them (judge_shown.cc).
void CheckShownChanged(const CheckContext& context, Findings& findings);

// Whether the pass began with state of a newer version than its manager knows: it leaves all as it
// is then.
bool StartsNewer(const PassTrace& trace);

// What a state still has to come back from (judge_recovery.cc).
void CheckRecoveryEnded(const PassContext& context, Findings& findings);
void CheckRecoveryStored(const CheckContext& context, Findings& findings);
// Whether the realm is held for the schema's proof, under the epoch that its record names.
bool HoldsProofsRealm(const sim::World& world, const ResourceView& schema);
void PremisesOfRecovery(const sim::World& world, const ResourceView& view, Findings& findings);

}  // namespace model

#endif  // MODEL_PROPERTIES_CHECKS_H_
