// Writes a PtahSchema's claim (status.activeOperation), which reserves a Job name for one
// operation.
//
// A claim copies the Job's inputs, so later spec edits cannot redirect it. A proof claim copies
// them, and the Lease epoch, from the pending observation instead of the spec.
//
// See: keep-one-claim, fingerprint-the-inputs, name-the-claim, write-the-claim, expect-an-epoch,
// set-the-apply-deadlines, claim-the-proof, finalizer-added, claim-written.

#ifndef LIFECYCLE_SCHEMA_CLAIMS_H_
#define LIFECYCLE_SCHEMA_CLAIMS_H_

#include "lifecycle/api/reconcile.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Each function adds the finalizer, writes the claim, and returns an immediate requeue or the write
// error. An existing claim is never overwritten (keep-one-claim).
PassResult ClaimResolve(Pass& pass);
// `policy` is the verification policy as it was read in this pass.
PassResult ClaimVerify(Pass& pass, const PolicyIdentity& policy);
PassResult ClaimObserve(Pass& pass);
PassResult ClaimPlan(Pass& pass);
// Claims an Apply of status.plan with its recorded approval. Deadlines start at pass.NowMs()
// (claim-the-apply).
PassResult ClaimApply(Pass& pass);
// Claims the proof's next operation: Plan if planRequired is set, otherwise Observe
// (claim-the-proof).
PassResult ClaimProof(Pass& pass);

// Call when the proof's claim has not reached the Apply's database. If it connected as the Apply
// did, the next reading connects as the spec says now, and otherwise as the Apply did again
// (prove-through-the-current-secret).
void TryTheOtherConnection(const Pass& pass, api::PendingObservation& next);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_CLAIMS_H_
