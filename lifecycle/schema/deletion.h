// Finalizes a deleted PtahSchema. A dispatched Apply is first recorded as a pending observation,
// and the finalizer is removed only after its executor can no longer write.
//
// See: delete-before-working, delete-a-schema, apply-unknown, proof-abandoned,
// schema-claim-ended-by-deletion, finalizer-removed, claim-or-record,
// deletion-waits-for-executors.

#ifndef LIFECYCLE_SCHEMA_DELETION_H_
#define LIFECYCLE_SCHEMA_DELETION_H_

#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Performs the next deletion step and ends the pass (delete-a-schema). Requires a deletion
// timestamp and no pending Lease release.
PassResult WorkOnDeletion(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_DELETION_H_
