// Reads and records the result of a PtahMigration's finished Job.
//
// The Job's status alone is not trusted. The result is a frame in the log of the Job's only Pod.
// That Pod must match the admission snapshot and its executor must have terminated.
//
// See: hold-before-harvesting, leave-results-of-moved-inputs-unread, gather-pod-evidence,
// wait-for-a-pod, trust-only-ended-pods, read-the-log, parse-the-frame, refuse-a-foreign-frame,
// read-a-schema-run, read-a-migration-run, fall-back-to-the-summary, check-a-reading,
// record-a-reading, lifecycle/rules/dispatch_failure.h, lifecycle/rules/frame_wait.h,
// lifecycle/rules/summary_rule.h, lifecycle/rules/settle_rule.h.

#ifndef LIFECYCLE_MIGRATION_HARVEST_H_
#define LIFECYCLE_MIGRATION_HARVEST_H_

#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Processes `job` and ends the pass. `job` must be terminal and have matched the claim in this
// pass. If `inputs_hold` is false, the claim's inputs have changed and the result is not read.
api::PassResult Harvest(const api::Stored<api::Job>& job, bool inputs_hold, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_HARVEST_H_
