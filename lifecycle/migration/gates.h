// What keeps a migration from claiming anything new: an engine this manager cannot work for,
// suspension, and a realm it may not share.
//
// Each shows itself in status once and claims nothing. None is ever asked about a claim that is
// already written, and none is read for a safety decision.
//
// See: refuse-an-unsupported-engine, stay-idle-when-suspended,
// wait-in-a-refused-realm, suspend-a-migration, show-the-realms-refusal, waiting-shown.

#ifndef LIFECYCLE_MIGRATION_GATES_H_
#define LIFECYCLE_MIGRATION_GATES_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Each goes on when the resource may claim, and otherwise ends the pass.

// refuse-an-unsupported-engine. Nothing but an edit of the spec can change it, so the pass asks for
// no other.
dispatch::StepResult GateEngine(Pass& pass);
// stay-idle-when-suspended. Resuming is an edit of the spec, and wakes the resource.
dispatch::StepResult GateSuspension(Pass& pass);
// wait-in-a-refused-realm. Looked at again at the refusal's deadline.
dispatch::StepResult GateCensus(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_GATES_H_
