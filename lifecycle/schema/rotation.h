// Installs a PtahSchema's execution binding, and rotates it when the configured component versions
// change.
//
// One status write installs the new epoch, clears the plan, and lists the old plan and Job in
// pendingBindingRetirement for cleanup (retired.h). A dispatched Apply becomes a pending
// observation in the same write. No other rotation starts until the cleanup is complete.
//
// See: follow-the-binding, notice-a-new-binding, finish-one-rotation-first,
// record-the-first-binding, keep-a-run-through-a-rotation, rebind-the-schema,
// record-the-run-and-rotate, prove-during-a-retirement, first-binding-recorded,
// schema-binding-rotated, old-epoch-authorizes-nothing, rotation-forgets-nothing,
// changed-job-is-not-redispatched, lifecycle/rules/binding_rule.h.

#ifndef LIFECYCLE_SCHEMA_ROTATION_H_
#define LIFECYCLE_SCHEMA_ROTATION_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Installs, rotates or cleans up the binding and ends the pass (follow-the-binding). Returns
// nullopt instead if there is nothing to do, the rotation waits for a running Apply
// (finish-a-run-before-the-upgrade), or the proof handles the remaining cleanup
// (prove-during-a-retirement).
dispatch::StepResult ReconcileBinding(Pass& pass);

// Returns true if status.plan is unset or was computed under the current binding.
bool PlanIsInForce(const Pass& pass);

// Starts a new epoch and ends the pass (rebind-the-schema). The claim, if any, must not be a
// dispatched Apply. Returns FailedPrecondition while an earlier retirement is pending
// (rotation-forgets-nothing).
PassResult RotateBinding(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_ROTATION_H_
