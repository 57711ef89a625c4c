// Selects, validates, consumes and invalidates PtahSchemaApproval objects.
//
// One pass reserves an approval in status.plan and a later pass claims the Apply. A Consumed
// approval stays valid for that claim but is never selected again. Failed API requests are returned
// as errors unless noted otherwise.
//
// See: refuse-an-unsupported-engine, select-an-approval, check-the-approval-again,
// spend-the-approval, sweep-the-retired-plan, sweep-after-the-proof, approval-reserved,
// approval-marked-stale, approval-spent, lifecycle/rules/approval_selection.h.

#ifndef LIFECYCLE_SCHEMA_APPROVALS_H_
#define LIFECYCLE_SCHEMA_APPROVALS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/rules/approval_selection.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

using StoredApproval = api::Stored<api::PtahSchemaApproval>;

// Returns true if status.plan is set and needs an approval under spec.policy
// (lifecycle/rules/approval_selection.h).
bool ApprovalIsRequired(const Pass& pass);

// Returns whether `plan` may run, and whether it needs an approval.
rules::ApplyPermission PermissionFor(const Pass& pass, const api::PlanRecord& plan);

struct ApprovalChoice {
  // The approval to reserve, when one authorizes the plan.
  std::optional<api::PlanApproval> chosen;
  // An approval was marked Stale; the choice waits for the next pass.
  bool marked = false;
};

// Selects an approval for status.plan, or marks at most one unusable approval Stale. Lists with
// `freshness`, then re-reads each candidate uncached. A cached list may miss the newest approval.
absl::StatusOr<ApprovalChoice> SelectApproval(Pass& pass, api::Freshness freshness);

// Whether the approval is being checked for a new claim or for the claim that already holds it.
enum class ApprovalCaller { kBeforeClaim, kHoldingClaim };

// Re-reads the approval recorded in status.plan. Returns nullopt if it is missing or no longer
// valid (lifecycle/rules/approval_selection.h).
absl::StatusOr<std::optional<StoredApproval>> ReadRecordedApproval(Pass& pass,
                                                                   ApprovalCaller caller);

// Sets Consumed and Accepted and clears Stale in one patch (approval-spent). Does nothing if the
// approval is already Consumed and Accepted.
absl::Status SpendApproval(Pass& pass, const StoredApproval& approval);

// Marks the approval recorded in status.plan Stale (approval-marked-stale). Does nothing if there
// is none, it was replaced, or it is already Stale.
absl::Status MarkRecordedApprovalStale(Pass& pass);

// Marks the schema's unconsumed approvals Stale, except those for `plan_uid`
// (keep-what-still-fits). An empty UID marks them all. Uses an uncached list.
absl::Status SweepOtherApprovals(Pass& pass, const std::string& plan_uid);

// Marks every approval of `plan` Stale after a rotation (sweep-the-retired-plan,
// sweep-after-the-proof). Uses an uncached list, because the sweep is not repeated.
absl::Status SweepApprovals(Pass& pass, const api::RetiredPlan& plan);

// Marks one approval of status.plan Stale because the engine is unsupported
// (refuse-an-unsupported-engine). Returns false if none was left to mark.
absl::StatusOr<bool> MarkOneOfUnsupportedEngine(Pass& pass);

// Returns the plan's identity, as SweepApprovals needs it.
api::RetiredPlan RetiredPlanOf(const api::PlanRecord& plan);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_APPROVALS_H_
