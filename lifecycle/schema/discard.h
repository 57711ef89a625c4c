// What becomes of a claim, and of the plan behind it, when what they were decided from moved.
//
// Nothing here may touch a mutating claim that may have dispatched: that one is accounted for
// (outcome.h), never discarded. Each function makes its writes, hands back what it owes and ends
// the pass.
//
// See: set-the-apply-deadlines, discard-the-plan, follow-the-new-policy,
// ask-for-another-approval, discard-the-reading, retry-the-reading, take-the-snapshot,
// approval-marked-stale, claim-discarded, reading-retried, failure-shown,
// docs/lifecycle/tables.md#refused-snapshot.

#ifndef LIFECYCLE_SCHEMA_DISCARD_H_
#define LIFECYCLE_SCHEMA_DISCARD_H_

#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// discard-the-plan: the plan is stale, with or without a claim.
PassResult DropStalePlan(Pass& pass, absl::string_view why);

// The same where the spec was written since the Apply was claimed: the readings that follow may
// make the very same plan, so its approval stays (keep-what-still-fits). `pass` has a claim.
PassResult DropUndecidedPlan(Pass& pass, absl::string_view why);

// discard-the-plan for a plan one of whose projections cannot be written: the same evidence would
// publish the same plan under the same names, so what follows is paced by the failure interval.
PassResult DropPlanWithOccupiedName(Pass& pass);

// follow-the-new-policy: the verification policy moved; the artifact has to be verified again.
PassResult DropChangedPolicy(Pass& pass);

// ask-for-another-approval: the recorded approval is not valid; the plan stays and waits for
// another.
PassResult DropInvalidApproval(Pass& pass);

// set-the-apply-deadlines: an undispatched Apply whose window has passed; the plan stays and is
// decided on again.
PassResult DropLateApply(Pass& pass);

// discard-the-reading: a read-only claim whose reading would be of something else.
PassResult DiscardReading(Pass& pass, absl::string_view why);

// retry-the-reading: a read-only claim runs again under a new attempt, after the retry delay. `job`
// is the claim's own Job, which gets its cleanup TTL first, or null.
PassResult RetryReading(Pass& pass, const api::Stored<api::Job>* job, absl::string_view why);

// resolve-the-source-again: the reading goes, and the next one resolves the reference, after a
// pause.
PassResult ResolveSourceAgain(Pass& pass, api::Stored<api::Job>& job, absl::string_view why);

// failure-shown: the operation failed; the claim, if any, is kept and tried again after the retry
// delay.
PassResult FailAndKeepClaim(Pass& pass, absl::string_view why);

// job-cleanup-set: the cleanup TTL, from absent to 300; one that is set already counts as met.
// `job` is what is stored afterwards.
absl::Status SetCleanupTtl(Pass& pass, api::Stored<api::Job>& job,
                           api::Site site = api::Site::Here());

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_DISCARD_H_
