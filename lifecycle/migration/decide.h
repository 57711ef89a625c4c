// What a migration without a claim does next: by its published plan, its phase and its deadline.
//
// See: resolve-a-new-generation, claim-by-phase, decide-on-a-migration-plan,
// migration-plan-dropped.

#ifndef LIFECYCLE_MIGRATION_DECIDE_H_
#define LIFECYCLE_MIGRATION_DECIDE_H_

#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// resolve-a-new-generation, claim-by-phase. Always ends the pass.
api::PassResult ChooseClaim(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_DECIDE_H_
