// Drives the proof: the Observe and Plan that check the database after a PtahSchema Apply.
//
// While status.pendingObservation is set, every pass renews the Apply's Lease and no other work is
// claimed. The proof starts only when no Apply Pod can still run and observeAfter has passed.
//
// See: renew-for-the-proof, watch-the-applys-pods, wait-out-the-apply,
// claim-the-proof, pod-evidence-merged, proof-lease-lost, only-reads-under-a-proof,
// proof-waits-for-the-executor, lifecycle/rules/lease_rule.h, lifecycle/rules/may_still_write.h.

#ifndef LIFECYCLE_SCHEMA_PROOF_H_
#define LIFECYCLE_SCHEMA_PROOF_H_

#include "absl/status/statusor.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Renews the Lease, then waits or claims the proof's next operation. Ends the pass. Requires a
// pending observation and no claim.
PassResult WorkOnProof(Pass& pass);

// Renews the proof's Lease (renew-for-the-proof). Returns nullopt if it is held with the recorded
// epoch, and otherwise a result that ends the pass.
dispatch::StepResult RenewProof(Pass& pass);

// Returns true if a Pod of the recorded Apply may still run (watch-the-applys-pods), and stores any
// new Pod evidence (pod-evidence-merged). If a rotation retired the Job, advances its cleanup and
// returns true (finish-the-retired-job). Propagates API errors.
absl::StatusOr<bool> ApplyPodMayRun(Pass& pass);

// Sets or clears the Ready message about an Apply Pod that has outlived its deadline
// (report-a-lingering-pod). `active` is the result of ApplyPodMayRun. Returns the API error if the
// status patch fails.
absl::Status ShowLingeringPods(Pass& pass, bool active);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_PROOF_H_
