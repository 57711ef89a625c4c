// Reading what a terminal Job left: an Apply's account, or the result of a read-only operation.
//
// A terminal Job is not an outcome. The account comes from a result frame out of the log of exactly
// one Pod that the claim's envelope accepts and whose executor terminated.
//
// See: hold-before-harvesting, leave-results-of-moved-inputs-unread, gather-pod-evidence,
// wait-for-a-pod, trust-only-ended-pods, read-the-log, parse-the-frame, refuse-a-foreign-frame,
// read-a-schema-run, read-a-migration-run, let-the-summary-stand-in, check-a-reading,
// record-a-reading, docs/lifecycle/tables.md#failed-harvest,
// docs/lifecycle/tables.md#waiting-for-a-frame, docs/lifecycle/tables.md#when-a-summary-stands-in,
// docs/lifecycle/tables.md#settling-a-migrations-run.

#ifndef LIFECYCLE_MIGRATION_HARVEST_H_
#define LIFECYCLE_MIGRATION_HARVEST_H_

#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// `job` is the claim's recorded Job, held to the claim in this pass, and has ended.
api::PassResult Harvest(const api::Stored<api::Job>& job, bool inputs_hold, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_HARVEST_H_
