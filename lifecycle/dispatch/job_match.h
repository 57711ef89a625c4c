// Checks that the Job with a claim's reserved name really belongs to that claim.
//
// The controllers and the webhook share these wrappers around rules::Match. A caller that can
// rebuild the Job compares against the rebuilt Job. If the inputs may have changed since dispatch,
// it checks only the envelope: the labels, annotations and template digest fixed by the claim. The
// `caller` argument identifies the caller and selects its checks (rules/job_match_policy.h).
//
// See: confirm-the-job, hold-the-job-to-its-claim, lifecycle/rules/job_match_policy.h.

#ifndef LIFECYCLE_DISPATCH_JOB_MATCH_H_
#define LIFECYCLE_DISPATCH_JOB_MATCH_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lifecycle/rules/job_match_policy.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::api {
class ActiveOperation;
class ExecutionBinding;
class Job;
class ObjectMeta;
class PlanRecord;
class PtahSchema;
}  // namespace lifecycle::api

namespace lifecycle::dispatch {

// A claim and the related parts of its resource. Owns nothing.
struct ClaimContext {
  rules::Family family;
  const api::ObjectMeta& owner;  // The resource's metadata.
  const api::ActiveOperation& claim;
  const api::ExecutionBinding& binding;   // status.executionBinding.
  const api::PlanRecord* plan = nullptr;  // Schema Apply only: status.plan.
};

// Each function returns OK if the Job matches, or FailedPrecondition describing the mismatch.

// Compares `job` with `built`, the submitted or rebuilt Job. Propagates an error in `built`.
// Requires rules::MatchesRebuiltJob(caller).
absl::Status MatchRebuiltJob(rules::JobMatchCaller caller, const ClaimContext& context,
                             const api::Job& job, absl::StatusOr<api::Job> built);

// Checks the labels, annotations, epoch and template digest of `job`. Requires
// !rules::MatchesRebuiltJob(caller). Returns FailedPrecondition on a mismatch.
absl::Status MatchJobEnvelope(rules::JobMatchCaller caller, const ClaimContext& context,
                              const api::Job& job);

// Check a Job left over from a rotation of the execution binding (finish-the-retired-job):
// against the read-only claim, or for an Apply against status.pendingObservation.
// status.pendingBindingRetirement must name the Job, and match its UID if it has one. Both return
// FailedPrecondition on a mismatch.
absl::Status MatchRetiredReading(rules::JobMatchCaller caller, const api::PtahSchema& schema,
                                 const api::Job& live);
absl::Status MatchRetiredApply(rules::JobMatchCaller caller, const api::PtahSchema& schema,
                               const api::Job& live);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_JOB_MATCH_H_
