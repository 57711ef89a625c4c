// Installs a PtahMigration's execution binding, and rotates it when the configured component
// versions change.
//
// A dispatched Apply's outcome is recorded first, under the old binding, and the epoch changes in a
// later pass. The plan and any other claim are dropped in the write that installs the new epoch, so
// no cleanup remains. An unresolved run is not affected.
//
// See: follow-the-binding, notice-a-new-binding, rebind-the-migration,
// retire-approvals-with-their-plan, first-binding-recorded, migration-binding-rotated,
// lifecycle/rules/binding_rule.h.

#ifndef LIFECYCLE_MIGRATION_ROTATION_H_
#define LIFECYCLE_MIGRATION_ROTATION_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Performs the next rotation step and ends the pass. Returns nullopt instead if the binding is
// current, or the rotation waits for a running Apply (finish-a-run-before-the-upgrade). A change of
// manager image alone does not cause a rotation.
dispatch::StepResult ReconcileBinding(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_ROTATION_H_
