// The execution binding of a schema: the first one, and its rotation when the components this
// manager runs with are others.
//
// The write that installs a new epoch takes the plan out of status and names, in one record, what
// the old epoch leaves: the plan whose approvals are still to be swept, and the Job that may still
// run. A dispatched Apply never loses its account to an upgrade, it becomes a proof in that same
// write. While the record stands no other rotation starts, so it always describes one epoch.
//
// See: follow-the-binding, notice-a-new-binding, finish-one-rotation-first,
// record-the-first-binding, keep-a-run-through-a-rotation, rebind-the-schema,
// record-the-run-and-rotate, prove-during-a-retirement, first-binding-recorded,
// schema-binding-rotated, old-epoch-authorizes-nothing, rotation-forgets-nothing,
// changed-job-is-no-second-executor, docs/lifecycle/tables.md#rotation-of-a-schema,
// docs/lifecycle/tables.md#what-a-rotation-drops.

#ifndef LIFECYCLE_SCHEMA_ROTATION_H_
#define LIFECYCLE_SCHEMA_ROTATION_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// follow-the-binding. Goes on when the binding in force is this manager's and nothing of a retired
// one is left, or when what is left is an Apply's Job, which the proof works off
// (prove-during-a-retirement).
dispatch::StepResult ReconcileBinding(Pass& pass);

// True when status.plan is of the binding in force; without a plan nothing differs.
bool PlanIsInForce(const Pass& pass);

// rebind-the-schema. Ends the pass. The claim, if any, is read-only, undispatched or of an unknown
// type. Errors (in the result): FailedPrecondition while an earlier rotation is not worked off
// (rotation-forgets-nothing).
PassResult RotateBinding(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_ROTATION_H_
