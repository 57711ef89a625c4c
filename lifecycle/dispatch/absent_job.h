// A marked claim without a Job: is the Job lost, or has it only not been made yet?
//
// Right after the mark both look the same. Another manager may stand between its mark and its
// create, or its create may be on its way. So a Job that was never seen counts as lost only once no
// create can still be under way. And a process that was itself told that its create was refused
// knows better than anybody who only looks: it takes its mark back as soon as it can.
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

// Asked of a mutating claim that may have dispatched and has no Job under its name. Ends the pass
// while the Job may still show, and when the mark was taken back; goes on when the Job is lost.
StepResult AwaitTheCreate(ClaimHolder& holder, const Context& context);

// Takes back the mark of the claim whose create was refused before storage; returns what became of
// that write. Where the API server proves that it stored nothing, this process remembers that the
// mark that stands is its own, and AwaitTheCreate tries again.
absl::Status WithdrawDispatchMark(ClaimHolder& holder, const Context& context);

// Forgets what this process knows of another claim of the resource than the one that stands now;
// `operation_id` is empty where none does.
void ForgetOtherClaims(const api::ObjectMeta& resource, absl::string_view operation_id,
                       api::Memory& memory);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_ABSENT_JOB_H_
