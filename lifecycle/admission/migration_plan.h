// Validates the manager's creation of a PtahMigrationPlan.
//
// See: migration-plan-created, docs/lifecycle/objects.md#ptahmigrationplan,
// docs/lifecycle/objects.md#controller-write-webhook.

#ifndef LIFECYCLE_ADMISSION_MIGRATION_PLAN_H_
#define LIFECYCLE_ADMISSION_MIGRATION_PLAN_H_

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/migration.pb.h"

namespace lifecycle::admission {

// Returns OK if rebuilding the plan from its migration's stored status gives the same plan and no
// run is unresolved; otherwise PermissionDenied. The controller must therefore write the status
// before it creates the plan.
absl::Status ReviewMigrationPlan(const api::PtahMigrationPlan& plan,
                                 const api::DirectReader& reader,
                                 const api::Configuration& configuration);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_MIGRATION_PLAN_H_
