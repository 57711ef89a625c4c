// Validates and stores the results of a PtahMigration's read-only operations: Resolve, Verify and
// History.
//
// See: check-a-reading, record-a-reading, artifact-recorded, history-recorded.

#ifndef LIFECYCLE_MIGRATION_READINGS_H_
#define LIFECYCLE_MIGRATION_READINGS_H_

#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Stores the result in `payload`, or retries the claim if the operation failed or the result does
// not match the claim. `succeeded` is true if the Job completed successfully. Ends the pass.
api::PassResult AccountReading(const api::Stored<api::Job>& job, const api::FramePayload& payload,
                               bool succeeded, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_READINGS_H_
