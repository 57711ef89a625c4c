// Dispatches a claim: runs the nine steps (design.h) that create its Job and record the Job's UID.
//
// Each step's write is stored before the next step starts, so whenever a Job may exist, its
// authorization is already on record. PtahSchema and PtahMigration share this sequence and supply
// the parts that differ through FamilyDispatch.
//
// The model checker can reorder the steps, so each runs in any position. For example, Record before
// Confirm uses the UID from the create response, Confirm before Create fails with NotFound, and
// Create before Mark creates a Job for an unmarked claim.
//
// See: docs/lifecycle/overview.md#dispatch, docs/lifecycle/overview.md#exchanging-two-steps.

#ifndef LIFECYCLE_DISPATCH_DRIVER_H_
#define LIFECYCLE_DISPATCH_DRIVER_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/dispatch/context.h"
#include "lifecycle/rules/dispatch_failure.h"

namespace lifecycle::dispatch {

// The family-specific parts of a dispatch. A method returns nullopt to continue, or makes its
// writes and returns the PassResult that ends the pass.
class FamilyDispatch : public ClaimHolder {
 public:
  // Re-reads and validates the claim's inputs (authorize-the-claim). Writes nothing on success; on
  // refusal, retires the claim and ends the pass.
  virtual StepResult Authorize() = 0;

  // Creates the objects that the Job mounts (stage-the-plan). Only a PtahSchema Apply has any.
  virtual StepResult Stage() { return std::nullopt; }

  // Builds the claim's Job into `job`, including the snapshot digest if there is one
  // (build-the-job). Ends the pass if the Job cannot be built.
  virtual StepResult Build(api::Job& job) = 0;

  // Returns a new admission snapshot for `job` (store-the-snapshot). Errors are as in envelope.h.
  virtual absl::StatusOr<api::AdmissionSnapshot> ResolveSnapshot(const api::Job& job) = 0;

  // Handles a claim without a usable admission snapshot (take-the-snapshot,
  // lifecycle/rules/dispatch_failure.h).
  virtual api::PassResult Refuse(rules::JobRefusal refusal, const absl::Status& why) = 0;

  // Marks the claim's approval as consumed (spend-the-approval). Called for mutating claims only.
  virtual StepResult Consume() = 0;

  // Adds family-specific changes to the patch that sets dispatchStarted (mark-the-dispatch).
  virtual void AddToMark(api::ActiveOperation&) const {}

  // Shows in the status that the API server has rejected the Job with `refusal`, unless the status
  // already says so (report-a-refusal). Errors are as for WriteClaim.
  virtual absl::Status ShowRejection(const absl::Status& refusal) = 0;

  // Records an unknown outcome for a mutating claim. `job` is the Job whose UID to record, or null.
  // `why` is a message for users.
  virtual api::PassResult Unaccounted(const api::Stored<api::Job>* job, absl::string_view why) = 0;

  // Starts another attempt of a read-only claim (retry-the-reading). Arguments are as above.
  virtual api::PassResult RetryReadOnly(const api::Stored<api::Job>* job,
                                        absl::string_view why) = 0;
};

// Runs the steps in `context.design.order` until one ends the pass. Call it for an undispatched or
// read-only claim whose Job does not exist.
// Errors (in the result): FailedPrecondition for an unknown operation type or a mutating claim that
// may already have been dispatched (refuse-a-second-dispatch); any API error, which leaves the
// claim active.
api::PassResult Dispatch(FamilyDispatch& family, const Context& context);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_DRIVER_H_
