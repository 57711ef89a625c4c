// Preconditions for a new PtahMigration claim: a supported engine, no suspension, and access to the
// realm.
//
// They do not apply to an existing claim. The status they write is informational and is never used
// for safety decisions.
//
// See: refuse-an-unsupported-engine, stay-idle-when-suspended, wait-in-a-refused-realm,
// suspend-a-migration, show-the-realms-refusal, waiting-shown.

#ifndef LIFECYCLE_MIGRATION_GATES_H_
#define LIFECYCLE_MIGRATION_GATES_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Each function returns nullopt to continue, or updates status and returns a result that ends the
// pass.

// Sets Blocked if the engine is unsupported (refuse-an-unsupported-engine). Does not requeue,
// because only a spec edit can fix it.
dispatch::StepResult GateEngine(Pass& pass);
// Sets Suspended if spec.suspend is true (stay-idle-when-suspended). Does not requeue.
dispatch::StepResult GateSuspension(Pass& pass);
// Sets Blocked if the realm census refuses the migration, and requeues at the recheck time
// (wait-in-a-refused-realm).
dispatch::StepResult GateCensus(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_GATES_H_
