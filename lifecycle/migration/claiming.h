// Writes a PtahMigration's claim (status.activeOperation), which reserves a Job name for one
// operation.
//
// Each function adds the finalizer first, so the resource cannot disappear while its Job runs. It
// then writes the claim and returns an immediate requeue, or the write error.
//
// See: keep-one-claim, fingerprint-the-inputs, name-the-claim, write-the-claim, expect-an-epoch,
// set-the-apply-deadlines, block-while-unresolved, finalizer-added, claim-written.

#ifndef LIFECYCLE_MIGRATION_CLAIMING_H_
#define LIFECYCLE_MIGRATION_CLAIMING_H_

#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Stores a Resolve claim and returns the result of the pass.
api::PassResult ClaimResolve(Pass& pass);
// These claim a Resolve instead if status.artifact is unset.
api::PassResult ClaimVerify(Pass& pass);
api::PassResult ClaimHistory(Pass& pass);
// Claims an Apply of `plan`. `approval` is null under policy Always. Sets phase Blocked instead if
// a run is unresolved (block-while-unresolved).
api::PassResult ClaimApply(const api::PtahMigrationPlan& plan,
                           const api::PtahMigrationApproval* approval, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_CLAIMING_H_
