// Deletes the PtahResultRecords that a migration no longer needs.
//
// See: lifecycle/api/upload.h.

#ifndef LIFECYCLE_MIGRATION_COLLECTOR_H_
#define LIFECYCLE_MIGRATION_COLLECTOR_H_

#include "lifecycle/api/entry.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::migration {

// Retires each Apply that the status no longer names. Deletes its records once its Job is gone and
// Configuration::record_retention_ms has passed. The retired record goes last, so that the next
// call completes an interrupted deletion.
//
// A change of the status is no watch event, so it polls while a later Apply is claimed, whose
// outcome may end the need for earlier records.
api::PassResult CollectRecords(const dispatch::Context& context, const api::Input& input);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_COLLECTOR_H_
