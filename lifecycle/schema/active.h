// Reconciles a PtahSchema that has an active claim: creates its Job, checks and supervises the Job,
// and reads the result.
//
// See: work-on-a-claim, evaluate-the-job, account-for-a-run-without-its-job, adopt-the-job,
// hold-the-job-to-its-claim, renew-the-lease, wait-for-a-running-job, account-for-a-lost-lease.

#ifndef LIFECYCLE_SCHEMA_ACTIVE_H_
#define LIFECYCLE_SCHEMA_ACTIVE_H_

#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Advances the claim and returns the result of the pass (work-on-a-claim). Requires a claim.
PassResult WorkOnClaim(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_ACTIVE_H_
