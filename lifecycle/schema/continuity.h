// Handles a PtahSchema claim that lost its Lease. Another holder may have changed the database in
// the meantime, so the claim's result must not be used.
//
// See: account-for-a-lost-lease, no-result-after-a-lost-lease.

#ifndef LIFECYCLE_SCHEMA_CONTINUITY_H_
#define LIFECYCLE_SCHEMA_CONTINUITY_H_

#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Reacquires the realm, then records an unknown outcome for an Apply, or discards a read-only claim
// once its Pods stop (account-for-a-lost-lease). Requires a claim with leaseContinuityLost set.
// Ends the pass.
PassResult SettleLostContinuity(Pass& pass, ClaimWork& work);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_CONTINUITY_H_
