// A claim whose realm changed hands under it: no result of it may be read any more.
//
// See: account-for-a-lost-lease, no-result-after-a-lost-lease.

#ifndef LIFECYCLE_SCHEMA_CONTINUITY_H_
#define LIFECYCLE_SCHEMA_CONTINUITY_H_

#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// account-for-a-lost-lease. The claim holds the realm and its continuity latch is set. Always ends
// the pass.
PassResult SettleLostContinuity(Pass& pass, ClaimWork& work);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_CONTINUITY_H_
