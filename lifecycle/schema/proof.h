// The proof a schema's Apply leaves: under the Apply's own Lease, nothing overtakes it.
//
// While the record stands its realm is renewed on every pass, no proof is claimed while an Apply
// Pod may still run or before the horizon, and the only claims written are the Observe and the Plan
// that settle it.
//
// See: renew-for-the-proof, pause-a-suspended-proof, watch-the-applys-pods,
// wait-out-the-apply, claim-the-proof, pod-evidence-merged, proof-lease-lost,
// only-reads-under-a-proof, proof-waits-for-the-executor, docs/lifecycle/tables.md#using-the-lease,
// docs/lifecycle/tables.md#may-an-applys-pod-still-run.

#ifndef LIFECYCLE_SCHEMA_PROOF_H_
#define LIFECYCLE_SCHEMA_PROOF_H_

#include "absl/status/statusor.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// J. Always ends the pass. `pass` has a pendingObservation and no claim.
PassResult WorkOnProof(Pass& pass);

// renew-for-the-proof. Renews the realm for the proof. Goes on when it is held under the record's
// epoch.
dispatch::StepResult RenewProof(Pass& pass);

// watch-the-applys-pods, the Pod fence: whether an Apply Pod of the record may still run. Merges
// what it saw into the record where that grew (pod-evidence-merged). A Job that a rotation's record
// names is worked off first, and then the answer is yes for this pass (work-off-the-retired-job).
// Errors: the Pods could not be listed, or the merge not written.
absl::StatusOr<bool> ApplyPodMayRun(Pass& pass);

// report-a-lingering-pod: shows that a Pod of the Apply has not stopped in time, and no longer
// shows it. `active` as ApplyPodMayRun answers.
absl::Status ShowStayingPods(Pass& pass, bool active);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_PROOF_H_
