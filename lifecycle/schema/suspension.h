// Implements spec.suspend for a PtahSchema.
//
// A suspended schema starts no work. It drops undispatched claims, and readings that hold no
// Lease. A dispatched Apply or Plan is still supervised until it ends. A proof runs to its end
// first, so that a suspended schema does not keep its database from other resources.
//
// See: stay-idle-when-suspended, drop-a-suspended-reading, suspend-a-schema,
// keep-a-suspended-run, leave-a-suspended-run-unread, leave-an-edited-run-unread,
// claim-discarded, waiting-shown, suspension-keeps-the-run.

#ifndef LIFECYCLE_SCHEMA_SUSPENSION_H_
#define LIFECYCLE_SCHEMA_SUSPENSION_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Whether spec.suspend stops the schema's readings, which it does not during a proof.
bool IsPausedBySuspension(const Pass& pass);

// If spec.suspend is set, sets phase Suspended and ends the pass; otherwise returns nullopt
// (stay-idle-when-suspended). Requires that there is no claim or proof.
dispatch::StepResult SuspendIfIdle(Pass& pass);

// Discards the claim, releases any Lease it owns and ends the pass (suspend-a-schema). Waits
// for AwaitReaders first. The claim must be undispatched, or read-only and outside a proof.
PassResult SuspendClaim(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_SUSPENSION_H_
