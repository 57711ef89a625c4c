// Reads and records the result of a PtahSchema's finished Job.
//
// The Job's status alone is not trusted. The result is a frame for the claim's attempt, in the log
// of the Job's only Pod. That Pod must match the admission snapshot and its executor must have
// terminated. Otherwise a read-only claim is retried and an Apply gets an unknown outcome.
//
// See: outcome-only-from-the-frame, outcome-names-the-right-database, one-pod-or-unknown,
// changed-inputs-void-the-result, docs/lifecycle/overview.md#outcomes,
// lifecycle/rules/dispatch_failure.h, lifecycle/rules/frame_wait.h.

#ifndef LIFECYCLE_SCHEMA_HARVEST_H_
#define LIFECYCLE_SCHEMA_HARVEST_H_

#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Processes `job` and ends the pass. `job` must be terminal and have matched the claim in this
// pass. If `inputs_hold` is false, the claim's inputs have changed and the result is not read.
PassResult Harvest(Pass& pass, api::Stored<api::Job> job, bool inputs_hold);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_HARVEST_H_
