// Discards or retries a PtahSchema's claim and plan after a failure or a change of inputs.
//
// These functions must not be used for an Apply that may have dispatched; see outcome.h. Those that
// return a PassResult write status, perform any resulting Lease release and end the pass. `why`
// becomes a condition message.
//
// See: set-the-apply-deadlines, discard-the-plan, follow-the-new-policy, ask-for-another-approval,
// discard-the-reading, retry-the-reading, take-the-snapshot, approval-marked-stale,
// claim-discarded, reading-retried, failure-shown, lifecycle/rules/dispatch_failure.h.

#ifndef LIFECYCLE_SCHEMA_DISCARD_H_
#define LIFECYCLE_SCHEMA_DISCARD_H_

#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Sets phase Failed in `next`, with the message `why` and the time of the next attempt. Without a
// claim, that attempt starts with a Resolve.
void SetFailure(Pass& pass, absl::string_view why, api::PtahSchemaStatus& next);

// Call before ending an attempt of the claim. For a Plan outside a proof that would release the
// realm, so this renews the Lease and ends the pass while a Pod can still read; Pods can outlive a
// deleted or failed Job (reading-keeps-its-realm). Otherwise returns nullopt.
dispatch::StepResult AwaitReaders(Pass& pass);

// Drops the plan and any claim, and marks the recorded approval Stale (discard-the-plan).
PassResult DropStalePlan(Pass& pass, absl::string_view why);

// Drops the plan and the Apply claim after a spec edit. The approval stays valid, because
// replanning may produce the same plan (keep-what-still-fits). Requires a claim.
PassResult DropUndecidedPlan(Pass& pass, absl::string_view why);

// Like DropStalePlan, for a plan whose ConfigMap name is taken. Replanning would produce the same
// name, so this waits for the failure interval.
PassResult DropPlanWithOccupiedName(Pass& pass);

// Drops the plan and any claim after a verification policy change, and returns to Verifying
// (follow-the-new-policy).
PassResult DropChangedPolicy(Pass& pass);

// Drops the recorded approval and any claim. The plan waits for a new approval
// (ask-for-another-approval).
PassResult DropInvalidApproval(Pass& pass);

// Drops an Apply claim that missed its dispatch deadline, and keeps the plan
// (set-the-apply-deadlines).
PassResult DropLateApply(Pass& pass);

// Drops a read-only claim whose inputs are out of date (discard-the-reading).
PassResult DiscardReading(Pass& pass, absl::string_view why);

// Drops a reading that has failed, shows `why`, and waits for the retry delay. The schema then
// restarts from Resolve (resolve-the-source-again), or goes on with its proof
// (report-a-proof-that-cannot-finish). If `job` is not null, it gets its cleanup TTL first.
PassResult FailReading(Pass& pass, const api::Stored<api::Job>* job, absl::string_view why);

// Returns `why`, followed by what a person can do about a proof that it keeps from finishing.
std::string WithAdviceOnProof(const Pass& pass, absl::string_view why);

// Schedules a new attempt of a reading whose Job is lost or changed (retry-the-reading). If `job`
// is not null, it must be the claim's Job and gets its cleanup TTL first.
PassResult RetryReading(Pass& pass, const api::Stored<api::Job>* job, absl::string_view why);

// Like FailReading, for a Plan outside a proof that has read its database but cannot be used.
PassResult ResolveSourceAgain(Pass& pass, api::Stored<api::Job>& job, absl::string_view why);

// Sets phase Failed and requeues after the retry delay, keeping any claim (failure-shown).
PassResult FailAndKeepClaim(Pass& pass, absl::string_view why);

// Sets the Job's ttlSecondsAfterFinished if absent, and updates `job` to the stored version
// (job-cleanup-set). Also returns OK if the Job is gone or the patch is persistently rejected.
// Propagates other API errors.
absl::Status SetCleanupTtl(Pass& pass, api::Stored<api::Job>& job,
                           api::Site site = api::Site::Here());

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_DISCARD_H_
