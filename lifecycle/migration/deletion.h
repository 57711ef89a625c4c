// Finalizes a deleted PtahMigration.
//
// While an Apply may still write, the controller keeps the finalizer, whether the Apply has a claim
// or is an unresolved run. An unresolved run does not block deletion beyond that. Its record
// disappears with the resource, so a warning Event is emitted first.
//
// See: delete-before-working, delete-a-migration, recovery-ends, deletion-waits-for-executors,
// migration-claim-ended-by-deletion, finalizer-removed, docs/lifecycle/overview.md.

#ifndef LIFECYCLE_MIGRATION_DELETION_H_
#define LIFECYCLE_MIGRATION_DELETION_H_

#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Performs the next deletion step and ends the pass. Requires a deletion timestamp and no pending
// Lease release.
api::PassResult FinishDeletion(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_DELETION_H_
