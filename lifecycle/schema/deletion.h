// A schema that is being deleted: what is open ends in a record, the record waits for the executor,
// and only then does the finalizer go.
//
// See: delete-before-working, delete-a-schema, apply-unknown, proof-abandoned,
// schema-claim-ended-by-deletion, finalizer-removed, dispatched-is-never-discarded,
// deletion-waits-for-executors.

#ifndef LIFECYCLE_SCHEMA_DELETION_H_
#define LIFECYCLE_SCHEMA_DELETION_H_

#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// delete-a-schema. Always ends the pass. The schema has a deletion timestamp and owes no release.
PassResult WorkOnDeletion(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_DELETION_H_
