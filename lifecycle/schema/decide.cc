#include "lifecycle/schema/decide.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/unconfirmed_apply.h"
#include "lifecycle/rules/approval_selection.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/claims.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/plan_object.h"
#include "lifecycle/schema/rotation.h"

namespace lifecycle::schema {
namespace {

constexpr char kDestructive[] = "DestructivePlanNotAllowed";
constexpr char kNeverApplies[] = "PolicyNeverApplies";

// hold-back-the-plan: returns the condition reason if the policy forbids the plan, or null.
const char* PolicyBlockReason(const Pass& pass, const api::PlanRecord& plan) {
  if (!rules::PlanPermitted(plan.destructive(), pass.spec().policy().allow_destructive())) {
    return kDestructive;
  }
  return PermissionFor(pass, plan) == rules::ApplyPermission::kNeverApplies ? kNeverApplies
                                                                            : nullptr;
}

// Returns the condition message for a PolicyBlockReason, or an empty string.
const char* MessageForReason(absl::string_view reason) {
  if (reason == kDestructive) {
    return "the plan is destructive and policy.allowDestructive is false";
  }
  return reason == kNeverApplies ? "policy.apply does not allow applying plans" : "";
}

// Returns true if status is already up to date, which avoids copying it for a no-op write.
bool AlreadyWaits(const Pass& pass, const char* phase, bool approval, const char* reason) {
  if (pass.status().phase() != phase || pass.status().next_reconciliation_time_ms() == 0) {
    return false;
  }
  for (const api::Condition& condition : pass.status().conditions()) {
    if (condition.type() != api::condition::kApprovalRequired) continue;
    return condition.reason() == reason &&
           condition.observed_generation() == pass.metadata().generation() &&
           (condition.status() == api::condition_status::kTrue) == approval;
  }
  return false;
}

// waiting-shown: records why the plan is waiting and requeues at the refresh deadline.
PassResult WaitIn(Pass& pass, const char* phase, const char* reason) {
  const bool approval = absl::string_view(phase) == api::phase::kAwaitingApproval;
  if (AlreadyWaits(pass, phase, approval, reason)) return WaitForRefresh(pass);
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    next.set_phase(phase);
    if (next.next_reconciliation_time_ms() == 0) {
      next.set_next_reconciliation_time_ms(pass.NowMs() + pass.IntervalMs());
    }
    pass.SetCondition(api::condition::kApprovalRequired, approval, reason, "", next);
    ShowNotReady(pass, reason, MessageForReason(reason), next);
  }));
  return WaitForRefresh(pass);
}

PassResult Refresh(Pass& pass) {
  pass.client().Journal("refresh-before-applying");
  return ClaimResolve(pass);
}

// select-an-approval: reserves one approval in status and ends the pass (approval-reserved).
PassResult ReserveApproval(Pass& pass) {
  pass.client().Journal("select-an-approval");
  // Bypass the cache before a refresh, so that a recent approval is not missed.
  const bool due = RefreshDue(pass);
  ASSIGN_OR_RETURN(ApprovalChoice choice,
                   SelectApproval(pass, due ? api::Freshness::kDirect : api::Freshness::kCached));
  if (choice.marked) return PassResult::Now();
  if (!choice.chosen && due) return Refresh(pass);
  if (!choice.chosen) return WaitIn(pass, api::phase::kAwaitingApproval, "AwaitingApproval");
  return NowOr(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    *next.mutable_plan()->mutable_approval() = *std::move(choice.chosen);
  }));
}

}  // namespace

PassResult DecideOnPlan(Pass& pass) {
  pass.client().Journal("decide-on-a-schema-plan");
  if (pass.plan() == nullptr) {
    pass.client().Journal("observe-without-a-plan");
    return ClaimObserve(pass);
  }

  ASSIGN_OR_RETURN(const std::optional<StoredPlan> plan, ReadPlan(pass));
  if (!plan || !PlanIsCurrent(pass.schema(), **plan)) {
    pass.client().Journal("drop-an-outdated-plan");
    return DropStalePlan(pass, "the plan was deleted, was replaced or no longer matches status");
  }
  if (!PlanIsInForce(pass)) {
    pass.client().Journal("rotate-an-old-plan");
    return RotateBinding(pass);
  }

  ASSIGN_OR_RETURN(const std::optional<PolicyIdentity> policy, ReadPolicy(pass));
  if (!PolicyBinds(policy, *pass.plan())) {
    pass.client().Journal("drop-a-plan-of-another-policy");
    return DropChangedPolicy(pass);
  }

  if (const char* reason = PolicyBlockReason(pass, *pass.plan())) {
    pass.client().Journal("hold-back-the-plan");
    return RefreshDue(pass) ? Refresh(pass) : WaitIn(pass, api::phase::kBlocked, reason);
  }
  if (PermissionFor(pass, *pass.plan()) != rules::ApplyPermission::kApprovalRequired) {
    if (RefreshDue(pass)) return Refresh(pass);
  } else {
    if (!pass.plan()->has_approval()) return ReserveApproval(pass);
    ASSIGN_OR_RETURN(const std::optional<StoredApproval> approval,
                     ReadRecordedApproval(pass, ApprovalCaller::kBeforeClaim));
    if (!approval) {
      pass.client().Journal("check-the-approval-again");
      return DropInvalidApproval(pass);
    }
  }
  pass.client().Journal("claim-the-apply");
  return ClaimApply(pass);
}

bool RefreshDue(Pass& pass) {
  const int64_t deadline_ms = pass.status().next_reconciliation_time_ms();
  return deadline_ms != 0 && pass.NowMs() >= deadline_ms;
}

const char* PolicyBlockMessage(const Pass& pass, const api::PlanRecord& plan) {
  const char* reason = PolicyBlockReason(pass, plan);
  return reason == nullptr ? "" : MessageForReason(reason);
}

void ShowNotReady(Pass& pass, absl::string_view reason, absl::string_view why,
                  api::PtahSchemaStatus& next) {
  if (!why.empty()) return pass.SetCondition(api::condition::kReady, false, reason, why, next);
  if (dispatch::WouldRepeatApply(next)) reason = api::reason::kApplyHadNoEffect;
  pass.SetCondition(api::condition::kReady, false, reason, dispatch::WarningAboutPlan(next), next);
}

const char* PhaseOfPlan(const Pass& pass, const api::PlanRecord& plan) {
  if (PolicyBlockReason(pass, plan) != nullptr) return api::phase::kBlocked;
  return PermissionFor(pass, plan) == rules::ApplyPermission::kApprovalRequired
             ? api::phase::kAwaitingApproval
             : api::phase::kReadyToApply;
}

PassResult WaitForRefresh(Pass& pass) {
  const int64_t deadline_ms = pass.status().next_reconciliation_time_ms();
  if (deadline_ms == 0) return PassResult::Done();
  return PassResult::After(std::max<int64_t>(0, deadline_ms - pass.NowMs()));
}

}  // namespace lifecycle::schema
