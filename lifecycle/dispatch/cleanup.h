// Sets ttlSecondsAfterFinished, the only field that the manager changes on an existing Job.
//
// The TTL is set before the status write that ends the claim. After a crash in between, the next
// pass reads the same Job again. The opposite order could leak the Job.
//
// See: job-cleanup-set, outcome-only-from-the-frame, cleanup-of-own-jobs-only,
// docs/lifecycle/objects.md#job.

#ifndef LIFECYCLE_DISPATCH_CLEANUP_H_
#define LIFECYCLE_DISPATCH_CLEANUP_H_

#include "absl/status/statusor.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::dispatch {

// Sets the TTL to `context.timing.cleanup_ttl_seconds` and returns the stored Job. The Job must
// match its claim, or the webhook rejects the patch. Returns `job` unchanged if it already has a
// TTL, no longer exists, or the patch is refused for good (which emits a Warning Event). A refusal
// that usually passes counts as such once the TTL would have expired. Returns any other API error.
absl::StatusOr<api::Stored<api::Job>> SetCleanupTtl(const api::Stored<api::Job>& job,
                                                    const Context& context,
                                                    api::Site site = api::Site::Here());

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_CLEANUP_H_
