// A pass over a schema with a claim: dispatch it, hold its Job to it, supervise, harvest.
//
// See: work-on-a-claim, evaluate-the-job, account-for-a-run-without-its-job, adopt-the-job,
// hold-the-job-to-its-claim, renew-the-lease, wait-for-a-running-job, account-for-a-lost-lease.

#ifndef LIFECYCLE_SCHEMA_ACTIVE_H_
#define LIFECYCLE_SCHEMA_ACTIVE_H_

#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// work-on-a-claim. Always ends the pass. `pass` has a claim.
PassResult WorkOnClaim(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_ACTIVE_H_
