// Questions about a state, a write or a pass that the checks of several topics ask.

#ifndef MODEL_CHECKS_QUERIES_H_
#define MODEL_CHECKS_QUERIES_H_

#include "model/guarantees/authorization.h"
#include "model/judge/findings.h"
#include "model/passes/check_context.h"
#include "model/passes/pass.h"
#include "sim/actors.h"

namespace model {

// Job dispatch (dispatch.cc).
// Whether the finalizer was missing before the write, and the pass has had no turn to restore it.
bool AwaitsItsFinalizer(const CheckContext& context);
// Checks that `digest`, the Pod template digest of the Apply Job `sent`, matches the claim's
// admission snapshot. Comparer supplies it, because computing it needs the code under test.
void CheckDispatchedTemplate(const ResourceView& view, const lifecycle::api::Job& sent,
                             const std::string& digest, Findings& findings);

// Authorization by plan, policy and approval (authorization.cc).
// Returns why the resource's plan is outdated, or an empty string if its inputs are unchanged.
std::string PlanMoved(const sim::World& world, const ResourceView& resource);

// Whether every chunk of a schema's plan is stored. Always true for a migration.
bool HasAllChunks(const sim::World& world, const ResourceView& view);
// Whether the plan can be projected: no foreign ConfigMap has the name of one of its chunks
// (give-up-an-occupied-projection).
bool CanBeProjected(const sim::World& world, const ResourceView& resource);
bool CanBeProjected(const sim::World& world, const lifecycle::api::PtahSchemaPlan& plan);
// Returns why a migration history needs user intervention (classify-the-history), or an empty
// string.
std::string HistoryRefused(const sim::World& world, const sim::Reading& reading);

// Use and expiry of approvals (decisions.cc).
// Expects each approval or acknowledgment created by the step to name the user who sent it,
// whatever the request claimed (lifecycle/api/schema.proto).
void ExpectAuthenticAuthor(const StepContext& context, Findings& findings);

// Whether the Job's Pod template has the digest in the claim's admission snapshot.
bool MatchesSnapshot(const lifecycle::api::Job& job, const lifecycle::api::ActiveOperation& claim);
// Whether a read-only Job may still access its database: it can start a Pod, or one of its Pods has
// neither stopped nor passed its deadline.
bool MayStillRead(const CheckContext& context, const std::string& job_name,
                  const std::string& job_uid);

// Leases (lease.cc).
// Whether `lease` lacks the duration or the time from which a claimant could tell its expiry.
bool NeverExpires(const lifecycle::api::Lease& lease);
// Whether a pending release names the holder of `lease`, and its epoch if that holder still has a
// claim.
bool IsNamedByARelease(const sim::World& world, const lifecycle::api::Lease& lease);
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

// Outcomes of Applies (outcome.cc).
// Whether a write to a PtahSchema sets or changes status.applied.
bool AttributesApply(const CheckContext& context);
// Returns why `resource` may not set a cleanup TTL on `job`, or an empty string if it may.
std::string WhyNotCleanable(const CheckContext& context, const ResourceView& resource,
                            const lifecycle::api::Job& job);

// Whether the claim's result must be ignored because its inputs or binding changed, it lost its
// Lease, or the resource is being deleted. `view` must have a claim.
bool IsUnreadable(const sim::World& world, const ResourceView& view, const sim::Process& process);

// Whether the claim's Job was replaced or its spec was edited, so its Pods are not valid evidence.
bool JobWasChanged(const sim::World& world, const lifecycle::api::Key& resource,
                   const lifecycle::api::ActiveOperation& claim);

// Returns why the claim's run has no trustworthy frame or summary, or an empty string if it has
// one.
std::string MissingReport(const CheckContext& context);

// Admission to realms (realm.cc).
// Whether the pass wrote a claim that only its stale cache allowed
// (take-the-census-from-the-cache).
bool ClaimedByStaleCensus(const PassContext& context);
// Whether the realm refuses the resource and its status reports the correct reason.
bool IsRefusedByRealm(const sim::World& world, const ResourceView& view);
// Whether the manager's cache shows the resource's realm as contested or not granted.
bool CensusRefuses(const PassContext& context);

// Requeue delays and timeouts (waits.cc).
// Returns the largest difference between the wall clocks of two managers, retired ones included.
int64_t ClockSpreadMs(const sim::World& world);
// Returns the failure retry interval in milliseconds if the resource must wait it out, and else 0.
int64_t PauseAfterAFailureMs(const ResourceView& view, const lifecycle::api::Timing& timing);

// Whether the resource had a state version that the manager does not support when the pass began.
bool StartsNewer(const PassTrace& trace);
// Whether the status holds state of a later version than `supported`.
bool IsNewer(const ResourceView& view, int64_t supported);

// Liveness (recovery.cc).
// Whether the resource has work that it must finish even under suspension.
bool IsOwed(const ResourceView& view);

// Describes the true outcome of an operation so far, such as "it never ran". An unknown outcome is
// justified if two states look the same to the controller but differ in this value
// (unknown-outcome-is-justified).
std::string EndOf(const sim::World& world, const sim::OperationTruth& operation);

// Whether any resource has an Apply claim, a proof, an unresolved run, a pending Lease release, or
// an unfinished rotation or deletion.
bool AccountOpen(const sim::World& world);

// Selects the read-only operations that a scenario explores.
enum class Readings : uint8_t {
  kOfRuns,   // Only those that follow from an Apply.
  kOfChain,  // Also the sequence in progress when the scenario starts.
  kAll,
  kEndless,  // All, and any number of Applies.
};

// Whether exploration stops at `world`: either more than `operations` Applies were claimed, or
// everything is settled and only work outside `readings` remains. A run that is followed further
// ends with its replanning (model/search/replanning.h).
bool HasEnded(const sim::World& world, int operations, Readings readings);

}  // namespace model

#endif  // MODEL_CHECKS_QUERIES_H_
