// The PtahMigration controller.
//
// Each Reconcile call handles, in priority order: a pending Lease release, deletion, the unresolved
// run's annotation, a binding rotation, the active claim, acknowledgments, and new work.
//
// See: docs/lifecycle/overview.md#passes.

#ifndef LIFECYCLE_MIGRATION_RECONCILER_H_
#define LIFECYCLE_MIGRATION_RECONCILER_H_

#include "lifecycle/api/entry.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::migration {

// Runs one pass for a PtahMigration, which may no longer exist.
api::PassResult Reconcile(const dispatch::Context& context, const api::Input& input);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_RECONCILER_H_
