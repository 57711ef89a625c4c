// Handles a claim that has its dispatch mark (dispatchStarted) but no Job.
//
// The Job may have been deleted, or another manager's create may still be in flight. A Job that was
// never seen therefore counts as lost only after Timing::create_window_ms. A process whose own
// create was rejected knows that no Job exists, and clears the mark instead.
//
// See: give-the-create-time, withdraw-the-mark.

#ifndef LIFECYCLE_DISPATCH_ABSENT_JOB_H_
#define LIFECYCLE_DISPATCH_ABSENT_JOB_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::dispatch {

// Returns nullopt if the Job is lost. Otherwise ends the pass, either to wait for the Job or after
// retrying WithdrawDispatchMark. Call it for a mutating claim that may have been dispatched and
// whose Job was not found.
StepResult AwaitTheCreate(ClaimHolder& holder, const Context& context);

// Clears dispatchStarted after the Job's create was definitely rejected, and returns the status of
// that write. If it too was definitely rejected, records this in memory so that AwaitTheCreate
// retries it.
absl::Status WithdrawDispatchMark(ClaimHolder& holder, const Context& context);

// Drops the resource's entry in `memory.absent_jobs` unless it is for `operation_id`. Pass an empty
// ID if the resource has no claim.
void ForgetOtherClaims(const api::ObjectMeta& resource, absl::string_view operation_id,
                       api::Memory& memory);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_ABSENT_JOB_H_
