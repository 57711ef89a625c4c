// Creates and inspects claims. A claim (status.activeOperation) records an operation and reserves
// its Job name before the controller causes any side effect.
//
// These functions write nothing to the API server. Each family adds its finalizer and then stores
// the claim.
//
// See: name-the-claim, write-the-claim, expect-an-epoch, set-the-apply-deadlines,
// retry-the-reading, lifecycle/api/operation.proto.

#ifndef LIFECYCLE_DISPATCH_CLAIM_H_
#define LIFECYCLE_DISPATCH_CLAIM_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/dispatch/design.h"
#include "lifecycle/rules/job_verdict.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::dispatch {

// The inputs of MakeClaim. Owns nothing.
struct ClaimIdentity {
  rules::Family family = rules::Family::kSchema;
  const api::ObjectMeta& resource;
  absl::string_view type;
  absl::string_view epoch;              // The execution binding's epoch.
  absl::string_view input_fingerprint;  // See fingerprint-the-inputs.
  int64_t started_at_ms = 0;
};

// Returns a claim for attempt 1, with its ID and Job name derived from `identity` and a random
// nonce from `client` (name-the-claim).
api::ActiveOperation MakeClaim(api::Client& client, const ClaimIdentity& identity);

// Sets the termination grace period and both deadlines: SQL may start in the first half of the
// window, and is stopped at its end (set-the-apply-deadlines).
void SetApplyDeadlines(const Policy& policy, int64_t window_ms, int64_t termination_grace_seconds,
                       api::ActiveOperation& claim);

// Returns whether an Apply has used up the first third of its window, so that a new Pod might miss
// the executor's deadline and waste the approval (retire-a-late-apply).
bool IsTooLateToDispatch(const Policy& policy, const api::ActiveOperation& claim, int64_t now_ms);

// Tells the user why such a claim is dropped (retire-a-late-apply).
void ReportLateApply(const api::Key& resource, api::Client& client);

// Prepares a claim that will acquire its own Lease: sets the duration, and a placeholder epoch
// derived from the claim's ID that matches no Lease (expect-an-epoch).
void ExpectLease(int64_t lease_duration_seconds, api::ActiveOperation& claim);

// Advances `claim` to its next attempt: assigns a new Job name and clears the Job UID, dispatch
// mark and snapshot (retry-the-reading). Leaves `admission_snapshot_refreshed` and the Lease fields
// to the caller. Aborts unless the claim is read-only.
void MakeNextAttempt(rules::Family family, const api::ObjectMeta& resource,
                     api::ActiveOperation& claim);

// Returns whether the claim has a dispatch mark or Job UID, so that a Job may have been created
// (lifecycle/rules/dispatched.h).
bool MayHaveDispatched(const api::ActiveOperation& claim);

// Reads the Job with the claim's reserved name, uncached. Returns nullopt if it does not exist, or
// the API error if the read fails.
absl::StatusOr<std::optional<api::Stored<api::Job>>> ReadClaimedJob(
    api::Client& client, const api::ObjectMeta& resource, const api::ActiveOperation& claim);

// Decides how to proceed given the Job found under the claim's name, or null if there is none
// (evaluate-the-job). `claim` must have a known operation type.
rules::JobEvaluation EvaluateJob(rules::Family family, const api::ObjectMeta& resource,
                                 const api::ActiveOperation& claim, const api::Job* job);

// Logs the rule for a missing, replaced or disowned Job: an unknown outcome for a mutating claim,
// or a retry for a read-only one.
void JournalJobMismatch(rules::JobCause cause, bool mutating, api::Client& client);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_CLAIM_H_
