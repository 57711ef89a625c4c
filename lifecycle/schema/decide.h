// Decides whether to apply a PtahSchema's published plan, wait for approval, or drop the plan.
//
// The plan, policy and approval are re-read uncached. Reserving an approval and claiming the Apply
// take separate passes, so the claim is based on one consistent version of the resource.
//
// See: decide-on-a-schema-plan, approval-reserved, waiting-shown.

#ifndef LIFECYCLE_SCHEMA_DECIDE_H_
#define LIFECYCLE_SCHEMA_DECIDE_H_

#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Makes the decision, writes it and ends the pass (decide-on-a-schema-plan). Requires that there is
// no claim or proof.
PassResult DecideOnPlan(Pass& pass);

// Returns true if status.nextReconciliationTime is set and has passed.
bool RefreshDue(Pass& pass);

// Returns the phase for `plan` under spec.policy: AwaitingApproval, ReadyToApply, or Blocked if the
// policy forbids it.
const char* PhaseOfPlan(const Pass& pass, const api::PlanRecord& plan);

// Returns a user-facing message if spec.policy forbids `plan` even with an approval, or an empty
// string.
const char* PolicyBlockMessage(const Pass& pass, const api::PlanRecord& plan);

// Returns a requeue at status.nextReconciliationTime, or no requeue if that is unset.
PassResult WaitForRefresh(Pass& pass);

// Sets Ready to False in `next`, for a plan that has not run. Unless the policy holds it back
// because of `why`, the message tells how its last Apply ended (hold-back-a-repeated-apply).
void ShowNotReady(Pass& pass, absl::string_view reason, absl::string_view why,
                  api::PtahSchemaStatus& next);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_DECIDE_H_
