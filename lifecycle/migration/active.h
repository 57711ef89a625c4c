// A pass over a migration that has a claim.
//
// See: work-on-a-claim, evaluate-the-job, account-for-a-run-without-its-job, adopt-the-job,
// hold-the-job-to-its-claim, renew-the-lease, wait-for-a-running-job, lease-loss-recorded,
// job-adopted.

#ifndef LIFECYCLE_MIGRATION_ACTIVE_H_
#define LIFECYCLE_MIGRATION_ACTIVE_H_

#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Dispatches the claim, supervises its Job, or settles it. Always ends the pass.
api::PassResult ReconcileActive(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_ACTIVE_H_
