// Chooses the next operation for an idle PtahMigration from its phase, plan and refresh deadline.
//
// See: resolve-a-new-generation, claim-by-phase, decide-on-a-migration-plan,
// migration-plan-dropped.

#ifndef LIFECYCLE_MIGRATION_DECIDE_H_
#define LIFECYCLE_MIGRATION_DECIDE_H_

#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Writes the next claim, drops an outdated plan or waits, and ends the pass
// (resolve-a-new-generation, claim-by-phase). Requires that there is no claim.
api::PassResult ChooseClaim(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_DECIDE_H_
