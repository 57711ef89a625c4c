// Protects a claim whose type this manager does not know, which a newer manager may have written.
//
// Such a claim may be mutating. If it may have a Job, no rotation or deletion may drop it, because
// this manager can neither know when the Job stops writing nor record its outcome.
//
// See: leave-unknown-operations-alone, unknown-types-are-inert.

#ifndef LIFECYCLE_DISPATCH_UNKNOWN_CLAIM_H_
#define LIFECYCLE_DISPATCH_UNKNOWN_CLAIM_H_

#include "absl/status/status.h"
#include "lifecycle/api/client.h"
#include "lifecycle/dispatch/claim_holder.h"

namespace lifecycle::dispatch {

// Returns OK if the type of the holder's claim is known, or if the claim has no mark, no Job UID
// and no Job. Otherwise emits a Warning Event and returns FailedPrecondition. Propagates the error
// of reading the Job.
absl::Status RefuseUnknownRun(const ClaimHolder& holder, api::Client& client);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_UNKNOWN_CLAIM_H_
