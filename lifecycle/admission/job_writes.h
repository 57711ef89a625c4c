// Validates the manager's two writes to a Job, creating it and setting its cleanup TTL, and the
// deletion of a Job. A non-OK status rejects the write and explains why.
//
// See: cleanup-of-own-jobs-only, controller-and-webhook-agree,
// docs/lifecycle/objects.md#controller-write-webhook, lifecycle/rules/job_match_policy.h.

#ifndef LIFECYCLE_ADMISSION_JOB_WRITES_H_
#define LIFECYCLE_ADMISSION_JOB_WRITES_H_

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/core.pb.h"

namespace lifecycle::admission {

// Returns OK if the owner's claim reserves the Job's name, has no Job UID yet, and rebuilds to the
// same Job. An Apply must also still be authorized (FenceApply).
absl::Status ReviewJobCreate(const api::Job& job, const api::DirectReader& reader,
                             const api::Configuration& configuration);

// Returns OK if the update only changes ttlSecondsAfterFinished from unset to 300, and the owner's
// claim or retirement record names the Job. The Job must have finished, unless it belongs to an
// active PtahSchema Apply.
absl::Status ReviewJobUpdate(const api::Job& before, const api::Job& after,
                             const api::DirectReader& reader);

// Rejects the deletion of an Apply's Job while its owner is being deleted in the foreground and
// still has the operator's finalizer. The garbage collector ignores that finalizer, but it retries.
// Applies to every sender, because the collector's user name depends on the cluster.
absl::Status ReviewJobDelete(const api::Job& job, const api::DirectReader& reader);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_JOB_WRITES_H_
