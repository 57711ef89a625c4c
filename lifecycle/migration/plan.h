// Builds, publishes and validates PtahMigrationPlan objects.
//
// A plan is built from a History result and named after its fingerprint. It does not by itself
// authorize an Apply: it is re-read for every claim and dropped if any of its inputs changed.
//
// See: decide-on-a-migration-plan, record-the-history, migration-plan-created,
// docs/lifecycle/objects.md#ptahmigrationplan, docs/lifecycle/objects.md#controller-write-webhook.

#ifndef LIFECYCLE_MIGRATION_PLAN_H_
#define LIFECYCLE_MIGRATION_PLAN_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/migration/inputs.h"
#include "lifecycle/migration/pass.h"
#include "lifecycle/rules/approval_selection.h"

namespace lifecycle::migration {

inline constexpr int64_t kPlanContractVersion = 1;
// A plan takes about 250 bytes for each file, and etcd stores objects of up to 1.5 MiB.
inline constexpr int kPlanMigrationsMax = 4096;

using StoredPlan = api::Stored<api::PtahMigrationPlan>;
using Pending = google::protobuf::RepeatedPtrField<api::PlannedMigration>;

// Builds the plan for applying `pending`, from the migration's spec and status. Sets the name,
// owner and spec, except for the creation time.
api::PtahMigrationPlan BuildPlan(const api::PtahMigration& migration, const Pending& pending,
                                 const VerificationPolicy& policy,
                                 const api::Configuration& configuration);

// Returns the reason why `plan` no longer matches the migration's spec and status, or an empty
// string if it matches. Does not read the policy ConfigMap.
std::string PlanMoved(const api::PtahMigrationPlan& plan, const api::PtahMigration& migration);

// The result of ReadCurrentPlan.
struct PlanReading {
  std::optional<StoredPlan> plan;  // Set if the plan is still valid.
  std::string moved;               // Otherwise, the reason why it is not.
};

// Re-reads the plan and the verification policy, and checks that the plan is still valid
// (decide-on-a-migration-plan, authorize-the-claim). Propagates API errors other than NotFound.
absl::StatusOr<PlanReading> ReadCurrentPlan(const api::ObjectRef& ref, Pass& pass);

// Creates the plan, or returns the existing one with the same fingerprint and migration
// (migration-plan-created). Returns AlreadyExists if a conflicting object has the name, and
// propagates other API errors.
absl::StatusOr<StoredPlan> PublishPlan(api::PtahMigrationPlan plan, Pass& pass);

// Returns whether the migration's current plan may run, and whether it needs an approval.
rules::ApplyPermission PermissionOf(const api::PtahMigration& migration);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_PLAN_H_
