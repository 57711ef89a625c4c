// Writing a migration's claim: the reservation of one Job name before anything external happens.
//
// Two writes, the finalizer first, so that a stored claim always keeps its resource from vanishing
// under a running Job. The pass ends on the claim.
//
// See: keep-one-claim, fingerprint-the-inputs, name-the-claim, write-the-claim,
// expect-an-epoch, set-the-apply-deadlines, block-while-unresolved, finalizer-added,
// claim-written.

#ifndef LIFECYCLE_MIGRATION_CLAIMING_H_
#define LIFECYCLE_MIGRATION_CLAIMING_H_

#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

api::PassResult ClaimResolve(Pass& pass);
// Resolves again when no artifact is pinned yet.
api::PassResult ClaimVerify(Pass& pass);
api::PassResult ClaimHistory(Pass& pass);
// `approval` is the one the claim will hold by reference, null under policy Always. Refused with
// Blocked while a run is unresolved, whatever led here (block-while-unresolved).
api::PassResult ClaimApply(const api::PtahMigrationPlan& plan,
                           const api::PtahMigrationApproval* approval, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_CLAIMING_H_
