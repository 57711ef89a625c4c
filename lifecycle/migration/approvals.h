// Selects, validates, consumes and invalidates PtahMigrationApproval objects.
//
// An approval is marked Consumed before the dispatch mark is written. It stays valid for the claim
// that consumed it, but is never selected again.
//
// See: decide-on-a-migration-plan, retire-approvals-with-their-plan, authorize-the-claim,
// spend-the-approval, approval-marked-stale, approval-spent, lifecycle/rules/approval_selection.h.

#ifndef LIFECYCLE_MIGRATION_APPROVALS_H_
#define LIFECYCLE_MIGRATION_APPROVALS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/migration/pass.h"
#include "lifecycle/rules/approval_selection.h"

namespace lifecycle::migration {

using StoredApproval = api::Stored<api::PtahMigrationApproval>;

// Returns true if the condition `type` is True.
bool HasTrue(const api::DecisionStatus& status, absl::string_view type);

// Returns the oldest approval that authorizes `plan`, or nullopt. Uses an uncached list and
// propagates its error.
absl::StatusOr<std::optional<StoredApproval>> SelectApproval(const api::PtahMigrationPlan& plan,
                                                             Pass& pass);

// The result of ReadHeldApproval.
struct HeldApprovalRead {
  rules::HeldApproval facts;
  std::optional<StoredApproval> approval;
  absl::Status error;  // The read error, if any.
};
// Re-reads the approval in the claim's approvalRef, uncached. `approval` is nullopt if there is no
// reference or the read fails; `error` holds any failure, including NotFound.
HeldApprovalRead ReadHeldApproval(Pass& pass);

// Sets the approval's Consumed condition (approval-spent). Propagates API errors.
absl::Status MarkConsumed(const StoredApproval& approval, Pass& pass);

// Marks every unconsumed approval of `plan_uid` Stale with `reason`
// (retire-approvals-with-their-plan). Does nothing for an empty UID. If it returns an error, the
// caller must not drop the plan.
absl::Status MarkPlanApprovalsStale(const std::string& plan_uid, absl::string_view reason,
                                    Pass& pass);
// The same for the approvals of any of the migration's plans.
absl::Status MarkAllApprovalsStale(absl::string_view reason, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_APPROVALS_H_
