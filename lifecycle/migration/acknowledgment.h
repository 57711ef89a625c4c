// Processes PtahMigrationRunAcknowledgment objects, with which a user settles an unresolved run.
//
// They are processed only between operations and while the migration is not suspended. An
// acknowledgment settles only the run it names, and is attributed to the user that admission
// recorded. The migration then restarts from Resolve.
//
// See: process-acknowledgments, read-acknowledgments-early, run-acknowledged, copy-removed,
// acknowledgment-evaluated, lifecycle/rules/acknowledgment_rule.h.

#ifndef LIFECYCLE_MIGRATION_ACKNOWLEDGMENT_H_
#define LIFECYCLE_MIGRATION_ACKNOWLEDGMENT_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Evaluates this migration's acknowledgments that are not yet Consumed or Stale. Returns nullopt to
// continue the pass, or an error result if an API request fails.
dispatch::StepResult ProcessAcknowledgments(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_ACKNOWLEDGMENT_H_
