#include "lifecycle/schema/rotation.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/dispatch/binding.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/rules/binding_rule.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/outcome.h"
#include "lifecycle/schema/retired.h"

namespace lifecycle::schema {
namespace {

using dispatch::StepResult;

constexpr const char* kBindingChanged = api::reason::kExecutionBindingChanged;

bool HasEvidence(const api::PtahSchemaStatus& status) {
  const bool has_condition = std::ranges::any_of(
      status.conditions(), [](const auto& one) { return one.type() != api::condition::kStalled; });
  return status.has_active_operation() || status.has_pending_observation() || status.has_plan() ||
         status.has_applied() || status.observed_generation() != 0 || !status.phase().empty() ||
         has_condition || status.has_source() || status.has_target();
}

bool MayHaveDispatchedApply(const Pass& pass) {
  return pass.claim() != nullptr && pass.operation().mutating &&
         dispatch::MayHaveDispatched(*pass.claim());
}

rules::ClaimEpoch EpochOfClaim(const Pass& pass) {
  if (pass.claim() == nullptr) return rules::ClaimEpoch::kNoClaim;
  return pass.claim()->execution_binding_id() == pass.status().execution_binding().epoch()
             ? rules::ClaimEpoch::kSame
             : rules::ClaimEpoch::kOther;
}

// finish-a-run-before-the-upgrade.
bool RunsUnderItsBinding(const Pass& pass) {
  if (!pass.context().design.policy.finishes_run_before_rotation) return false;
  return !api::HasRetirement(pass.status()) && MayHaveDispatchedApply(pass) &&
         EpochOfClaim(pass) == rules::ClaimEpoch::kSame &&
         dispatch::CanFollow(pass.status().execution_binding(), pass.context().configuration);
}

// Returns the epoch being retired: the claim's if there is one, else the binding's, else the
// plan's.
std::string RetiredEpoch(const api::PtahSchemaStatus& status) {
  if (status.has_active_operation()) return status.active_operation().execution_binding_id();
  const std::string& stored = status.execution_binding().epoch();
  return stored.empty() ? status.plan().execution_binding_id() : stored;
}

rules::RotatedClaim ClaimFacts(const Pass& pass) {
  if (pass.claim() == nullptr) return rules::RotatedClaim::kNone;
  if (!pass.operation().known) return rules::RotatedClaim::kUnknownType;
  if (pass.operation().read_only) return rules::RotatedClaim::kReadOnly;
  return MayHaveDispatchedApply(pass) ? rules::RotatedClaim::kDispatchedApply
                                      : rules::RotatedClaim::kUndispatchedApply;
}

rules::RotatedProof ProofFacts(const Pass& pass, const std::string& retired_epoch) {
  if (pass.proof() == nullptr) return rules::RotatedProof::kNone;
  const api::PendingObservation& proof = *pass.proof();
  const bool unknown = proof.outcome() == api::proof_outcome::kOutcomeUnknown &&
                       proof.plan().execution_binding_id() == retired_epoch &&
                       !proof.apply_job_name().empty();
  return unknown ? rules::RotatedProof::kUnknownOfRetiredEpoch : rules::RotatedProof::kOther;
}

api::RetiredJob JobOf(rules::RetirementJob job, const api::PtahSchemaStatus& before) {
  api::RetiredJob retired;
  if (job == rules::RetirementJob::kClaimJob || before.has_active_operation()) {
    const api::ActiveOperation& claim = before.active_operation();
    retired.set_operation(claim.type());
    retired.set_name(claim.job_name());
    retired.set_uid(claim.job_uid());
    return retired;
  }
  const api::PendingObservation& proof = before.pending_observation();
  retired.set_operation(api::operation::kApply);
  retired.set_name(proof.apply_job_name());
  retired.set_uid(proof.apply_job_uid());
  return retired;
}

bool RecordsRetirement(const Pass& pass) { return pass.context().design.policy.records_retirement; }

// Without a record, the plan's approvals must be marked stale before the plan leaves status.
absl::Status SweepUnrecordedPlan(Pass& pass) {
  if (RecordsRetirement(pass) || pass.plan() == nullptr) return absl::OkStatus();
  return SweepApprovals(pass, RetiredPlanOf(*pass.plan()));
}

// Sets pendingBindingRetirement if there is a plan or Job to clean up, or the reason that replaces
// it.
void RecordRetirement(Pass& pass, const api::PtahSchemaStatus& before,
                      const std::string& retired_epoch, rules::RetirementJob job,
                      api::PtahSchemaStatus& next) {
  if (!RecordsRetirement(pass)) {
    if (job != rules::RetirementJob::kApplyJob) return;
    pass.SetCondition(api::condition::kReady, false,
                      before.has_active_operation() ? api::kPredecessorApplyRetirementPending
                                                    : api::kExecutionBindingCleanupPending,
                      "", next);
    return;
  }
  api::PendingBindingRetirement record;
  record.set_retired_epoch(retired_epoch);
  if (before.has_plan()) *record.mutable_plan() = RetiredPlanOf(before.plan());
  if (job != rules::RetirementJob::kNone) *record.mutable_job() = JobOf(job, before);
  if (record.has_plan() || record.has_job()) {
    *next.mutable_pending_binding_retirement() = std::move(record);
  }
}

// Invalidates everything read with the old components. Clearing the plan and ApprovalRequired also
// makes admission reject new approvals.
void MarkForRefresh(Pass& pass, api::PtahSchemaStatus& next) {
  next.clear_plan();
  if (next.has_source()) next.mutable_source()->clear_verified();
  if (next.has_pending_observation()) {
    next.mutable_pending_observation()->clear_plan_required();
  }
  for (const char* condition : {api::condition::kArtifactVerified, api::condition::kPlanReady,
                                api::condition::kApprovalRequired, api::condition::kReady}) {
    pass.SetCondition(condition, false, kBindingChanged, "", next);
  }
}

// first-binding-recorded
PassResult Install(Pass& pass, const api::ExecutionBinding& binding) {
  pass.client().Journal("record-the-first-binding");
  return NowOr(pass.WriteStatus(
      [&](api::PtahSchemaStatus& next) { *next.mutable_execution_binding() = binding; }));
}

// record-the-run-and-rotate: writes the outcome, the new epoch and the retirement in one patch.
PassResult RotateDispatchedApply(Pass& pass) {
  pass.client().Journal("keep-a-run-through-a-rotation");
  pass.client().Journal("record-the-run-and-rotate");
  pass.client().Journal("unknown-if-binding-changed");
  RETURN_IF_ERROR(SweepUnrecordedPlan(pass));
  const api::ExecutionBinding binding =
      dispatch::NewBinding(pass.client(), pass.metadata().uid(), pass.context().configuration);
  const api::PtahSchemaStatus before = pass.status();
  const rules::RotationRecord left =
      rules::RecordRotation(ClaimFacts(pass), rules::RotatedProof::kNone);
  return RecordUnknownOutcome(pass, {.why = "the execution binding was rotated during the run"},
                              [&](api::PtahSchemaStatus& next) {
                                *next.mutable_execution_binding() = binding;
                                MarkForRefresh(pass, next);
                                RecordRetirement(pass, before, RetiredEpoch(before), left.job,
                                                 next);
                              });
}

}  // namespace

bool PlanIsInForce(const Pass& pass) {
  if (pass.plan() == nullptr) return true;
  const api::PlanRecord& plan = *pass.plan();
  const api::ExecutionBinding& binding = pass.status().execution_binding();
  return plan.execution_binding_id() == binding.epoch() &&
         plan.controller_state_version() == binding.controller_state_version() &&
         plan.ptah_version() == binding.ptah_version() &&
         plan.executor_image() == binding.executor_image() &&
         plan.runner_protocol_version() == binding.runner_protocol_version();
}

PassResult RotateBinding(Pass& pass) {
  pass.client().Journal("rebind-the-schema");
  if (api::HasRetirement(pass.status())) {
    return PassResult::Error(
        absl::FailedPreconditionError("the previous execution binding is still being retired"));
  }
  if (!RecordsRetirement(pass) && ClaimFacts(pass) == rules::RotatedClaim::kReadOnly) {
    return EndReadingBeforeRotation(pass);
  }
  RETURN_IF_ERROR(SweepUnrecordedPlan(pass));
  const api::ExecutionBinding binding =
      dispatch::NewBinding(pass.client(), pass.metadata().uid(), pass.context().configuration);
  const api::PtahSchemaStatus before = pass.status();
  const std::string retired_epoch = RetiredEpoch(before);
  const rules::RotationRecord left =
      rules::RecordRotation(ClaimFacts(pass), ProofFacts(pass, retired_epoch));
  const auto edit = [&](api::PtahSchemaStatus& next) {
    *next.mutable_execution_binding() = binding;
    MarkForRefresh(pass, next);
    RecordRetirement(pass, before, retired_epoch, left.job, next);
    next.set_phase(api::phase::kPending);
  };
  const bool drops_claim = left.claim == rules::ClaimAfterRotation::kDropped;
  RETURN_IF_ERROR(drops_claim ? pass.RetireClaim(rules::Disposition::kDiscard, edit)
                              : pass.WriteStatus(edit));
  return drops_claim ? NowOr(pass.HandBack()) : PassResult::Now();
}

StepResult ReconcileBinding(Pass& pass) {
  const bool current =
      dispatch::IsInForce(pass.status().execution_binding(), pass.context().configuration);
  if (!current && RunsUnderItsBinding(pass)) {
    pass.client().Journal("finish-a-run-before-the-upgrade");
    return std::nullopt;
  }
  const rules::SchemaBindingAction action =
      rules::DecideSchemaBinding({.pending_retirement = api::HasRetirement(pass.status()),
                                  .binding_current = current,
                                  .claim = EpochOfClaim(pass),
                                  .mutating_and_dispatched = MayHaveDispatchedApply(pass),
                                  .evidence = HasEvidence(pass.status())});
  switch (action) {
    case rules::SchemaBindingAction::kWorkOffRetirement:
      pass.client().Journal("finish-one-rotation-first");
      return WorkOffRetirement(pass);
    case rules::SchemaBindingAction::kNothing:
      pass.client().Journal("notice-a-new-binding");
      return std::nullopt;
    case rules::SchemaBindingAction::kInstall:
      return Install(pass, dispatch::NewBinding(pass.client(), pass.metadata().uid(),
                                                pass.context().configuration));
    case rules::SchemaBindingAction::kRotateDispatchedApply:
      return RotateDispatchedApply(pass);
    case rules::SchemaBindingAction::kRotate:
      break;
  }
  return RotateBinding(pass);
}

}  // namespace lifecycle::schema
