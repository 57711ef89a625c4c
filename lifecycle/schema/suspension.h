// Implements spec.suspend for a PtahSchema.
//
// A suspended schema creates no Jobs. It drops undispatched claims, and readings that hold no
// Lease. A dispatched Apply or Plan is still supervised until it ends. A proof keeps its Lease and
// reads the result of a running Job, but its next Job waits until the schema is resumed.
//
// See: stay-idle-when-suspended, drop-a-suspended-reading, pause-a-suspended-proof,
// suspend-a-schema, keep-a-suspended-run, leave-a-suspended-run-unread, leave-an-edited-run-unread,
// claim-discarded, waiting-shown, suspension-keeps-the-run.

#ifndef LIFECYCLE_SCHEMA_SUSPENSION_H_
#define LIFECYCLE_SCHEMA_SUSPENSION_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Whether spec.suspend stops the schema's readings. In some designs a proof continues.
bool IsPausedBySuspension(const Pass& pass);

// If spec.suspend is set, sets phase Suspended and ends the pass; otherwise returns nullopt
// (stay-idle-when-suspended). Requires that there is no claim or proof.
dispatch::StepResult SuspendIfIdle(Pass& pass);

// Discards the claim, releases any Lease it owns and ends the pass (suspend-a-schema). Waits
// for AwaitReaders first. The claim must be undispatched, or read-only and outside a proof.
PassResult SuspendClaim(Pass& pass);

// If the proof is paused, sets phase Suspended and requeues for the next Lease renewal; otherwise
// returns nullopt (pause-a-suspended-proof). Call after renewing the proof's Lease.
dispatch::StepResult SuspendProof(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_SUSPENSION_H_
