// Claiming: the two writes that reserve one Job name for one operation of a schema.
//
// Every claim copies what its Job will need, so that a later edit of the spec cannot redirect a
// running one. A claim that carries out a proof copies the proof's record instead of the spec, its
// Lease epoch included, and owns nothing.
//
// See: keep-one-claim, fingerprint-the-inputs, name-the-claim, write-the-claim,
// expect-an-epoch, set-the-apply-deadlines, claim-the-proof, finalizer-added, claim-written.

#ifndef LIFECYCLE_SCHEMA_CLAIMS_H_
#define LIFECYCLE_SCHEMA_CLAIMS_H_

#include "lifecycle/api/reconcile.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Each writes a claim and ends the pass (requeue now). A claim that stands already is left alone
// (keep-one-claim).
PassResult ClaimResolve(Pass& pass);
// `policy` is the verification policy as it was read in this pass.
PassResult ClaimVerify(Pass& pass, const PolicyIdentity& policy);
PassResult ClaimObserve(Pass& pass);
PassResult ClaimPlan(Pass& pass);
// The plan in status, under the approval recorded there, from this pass's instant on
// (claim-the-apply).
PassResult ClaimApply(Pass& pass);
// claim-the-proof: an Observe, or the Plan once it is required, under the outstanding proof's
// record.
PassResult ClaimProof(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_CLAIMS_H_
