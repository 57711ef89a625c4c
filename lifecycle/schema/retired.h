// Cleans up the plan and Job in status.pendingBindingRetirement after an execution binding
// rotation.
//
// First the old plan's approvals are marked Stale. Then the controller holds the realm until the
// old Job's Pods can no longer reach the database. It keeps looking for a missing Apply Job until a
// delayed create could no longer run. Each entry is cleared when done, and the record is removed
// once empty.
//
// See: finish-one-rotation-first, sweep-the-retired-plan, finish-the-retired-job,
// prove-during-a-retirement, sweep-after-the-proof, retired-plan-cleared, retired-reading-found,
// retired-reading-ended, retired-apply-found, retired-apply-ended, stray-retirement-dropped,
// no-owed-release-forgotten, rotation-forgets-nothing, lifecycle/rules/retired_job_rule.h.

#ifndef LIFECYCLE_SCHEMA_RETIRED_H_
#define LIFECYCLE_SCHEMA_RETIRED_H_

#include "absl/status/status.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Performs the next cleanup step (sweep-the-retired-plan, finish-the-retired-job) and ends the
// pass. Returns nullopt instead if only an Apply's Job remains, which the proof handles. Requires a
// pendingBindingRetirement.
dispatch::StepResult WorkOffRetirement(Pass& pass);

// Returns true if there is no claim and the retirement record names the pending observation's Job.
bool RetirementNamesApply(const Pass& pass);

// Performs the next cleanup step for a retired Apply's Job, with at most one status write
// (finish-the-retired-job). `pods_running` is true if any of its Pods has not stopped; it is used
// only if the Job's UID is known. Propagates API errors.
absl::Status WorkOffRetiredApply(Pass& pass, bool pods_running);

// For a design without a retirement record: waits until the Job of a read-only claim can no longer
// read, then drops the claim. The next pass rotates.
api::PassResult EndReadingBeforeRotation(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_RETIRED_H_
