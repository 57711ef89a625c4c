// Reconciles a PtahMigration that has an active claim.
//
// See: work-on-a-claim, evaluate-the-job, account-for-a-run-without-its-job, adopt-the-job,
// hold-the-job-to-its-claim, renew-the-lease, wait-for-a-running-job, lease-loss-recorded,
// job-adopted.

#ifndef LIFECYCLE_MIGRATION_ACTIVE_H_
#define LIFECYCLE_MIGRATION_ACTIVE_H_

#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Dispatches the claim, supervises its Job or records its outcome, and ends the pass. Returns
// FailedPrecondition if the operation type is unknown.
api::PassResult ReconcileActive(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_ACTIVE_H_
