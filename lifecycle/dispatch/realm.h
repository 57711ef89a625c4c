// Acquires or renews the realm's Lease on behalf of a claim.
//
// The claim records the epoch of the acquisition that it depends on. Before dispatch, a new epoch
// simply replaces it. After dispatch, a new epoch means that the lock was lost and the Job's result
// cannot be trusted.
//
// See: take-the-realm, renew-the-lease, lifecycle/rules/lease_rule.h.

#ifndef LIFECYCLE_DISPATCH_REALM_H_
#define LIFECYCLE_DISPATCH_REALM_H_

#include <cstdint>
#include <functional>

#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::dispatch {

// Returns nullopt if the Lease is held under the claim's epoch. Otherwise returns the result that
// ends the pass: a delayed requeue if the Lease is contended, an immediate requeue after recording
// a new epoch, or an error.
StepResult TakeRealm(ClaimHolder& holder, const Context& context);

// Returns the lease::Request::confirm for an operation of `resource`, or null if the design has no
// fence. It reads the resource again, and fails with Aborted unless its claim or proof still names
// the operation. `context` must outlive the function.
std::function<absl::Status()> ConfirmationOf(const api::Key& resource,
                                             const std::string& operation_id,
                                             const Context& context);

struct LeaseWait {
  bool waiting = false;
  absl::string_view coordination_digest;
  int64_t generation = 0;  // Of the resource.
  int64_t now_ms = 0;
};

// Adds the condition WaitingForLease, which names the realm's Lease, or removes it.
void SetLeaseWait(const LeaseWait& wait, Conditions& conditions);

// Returns the requeue delay for a contended Lease: `wait_ms` clamped to the bounds in `timing`.
int64_t ContentionWaitMs(int64_t wait_ms, const api::Timing& timing);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_REALM_H_
