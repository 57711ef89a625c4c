#include "lifecycle/migration/dispatch.h"

#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/binding.h"
#include "lifecycle/dispatch/census.h"
#include "lifecycle/dispatch/envelope.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/pod_trouble.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/migration/approvals.h"
#include "lifecycle/migration/inputs.h"
#include "lifecycle/migration/retire.h"
#include "lifecycle/migration/settle.h"
#include "lifecycle/migration/status.h"

namespace lifecycle::migration {
namespace {

using api::PassResult;
using dispatch::StepResult;

// Discards the claim but keeps its still valid plan (set-the-apply-deadlines,
// ask-for-another-approval). The next refresh is due after `refresh_ms`.
PassResult DiscardAndWaitForDecision(int64_t refresh_ms, Pass& pass) {
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  const bool approval_required =
      PermissionOf(pass.resource()) == rules::ApplyPermission::kApprovalRequired;
  return Discard(
      [&](api::PtahMigrationStatus& status) {
        ShowPlan(approval_required, moment, status);
        status.set_next_reconciliation_time_ms(moment.now_ms + refresh_ms);
      },
      pass);
}

// Marks the outdated plan's approvals Stale, then drops the plan and the claim
// (retire-approvals-with-their-plan).
PassResult DiscardWithPlan(Pass& pass) {
  RETURN_IF_ERROR(MarkPlanApprovalsStale(pass.claim().plan_ref().uid(),
                                         api::reason::kPlanNoLongerCurrent, pass));
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  return Discard(
      [&](api::PtahMigrationStatus& status) {
        status.clear_plan();
        ShowPhase(api::phase::kPending, moment, status);
      },
      pass);
}

// Discards the claim because an unresolved run was restored after it was written
// (restore-the-record).
PassResult DiscardUnderUnresolvedRun(Pass& pass) {
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  return Discard(
      [&](api::PtahMigrationStatus& status) {
        ShowUnresolved("an earlier run is unresolved", moment, status);
        status.set_next_reconciliation_time_ms(moment.now_ms + pass.IntervalMs());
      },
      pass);
}

}  // namespace

StepResult MigrationDispatch::Authorize() {
  const bool applies = operation().mutating;
  if (applies && dispatch::IsTooLateToDispatch(pass_.policy(), claim(), pass_.NowMs())) {
    pass_.client().Journal("retire-a-late-apply");
    const PassResult ended = DiscardAndWaitForDecision(/*refresh_ms=*/0, pass_);
    if (ended.status.ok()) dispatch::ReportLateApply(pass_.key(), pass_.client());
    return ended;
  }
  if (pass_.spec().suspend()) {
    pass_.client().Journal("suspend-a-migration");
    return DiscardToPending(pass_);
  }
  if (applies && pass_.status().has_unresolved_run()) {
    pass_.client().Journal("block-while-unresolved");
    return DiscardUnderUnresolvedRun(pass_);
  }
  if (StepResult ended = AuthorizeInputs()) return ended;
  if (!pass_.policy().dispatches_in_refused_realm) {
    ASSIGN_OR_RETURN(const auto refusal,
                     dispatch::TakeCensus(dispatch::ClaimantOf(pass_), pass_.context()));
    if (refusal) return DiscardToPending(pass_);
  }
  if (!applies) return std::nullopt;
  if (StepResult ended = AuthorizePlan()) return ended;
  return AuthorizeApproval();
}

// Also enforces the retry delay unless the inputs changed, because a watch event can trigger a pass
// before the requeue (readings-pause-before-a-retry).
StepResult MigrationDispatch::AuthorizeInputs() {
  ASSIGN_OR_RETURN(const Inputs inputs, InputsOf(pass_));
  if (inputs == Inputs::kMoved) return DiscardToPending(pass_);
  const int64_t not_before_ms = claim().retry_not_before_ms();
  // A manager with a faster clock may already have started the retry.
  const bool has_started = !claim().job_uid().empty();
  if (!has_started && pass_.NowMs() < not_before_ms) {
    return PassResult::After(not_before_ms - pass_.NowMs());
  }
  if (inputs == Inputs::kUnreadable) return DiscardToPending(pass_);
  return std::nullopt;
}

StepResult MigrationDispatch::AuthorizePlan() {
  ASSIGN_OR_RETURN(PlanReading reading, ReadCurrentPlan(claim().plan_ref(), pass_));
  if (!reading.plan) return DiscardWithPlan(pass_);
  plan_ = *std::move(reading.plan);
  return std::nullopt;
}

StepResult MigrationDispatch::AuthorizeApproval() {
  const HeldApprovalRead held = ReadHeldApproval(pass_);
  switch (rules::AuthorizeMigrationApproval(held.facts)) {
    case rules::ConsumeStep::kProceed:
    case rules::ConsumeStep::kWriteConsumed:
      return std::nullopt;
    case rules::ConsumeStep::kRetire:
      return pass_.policy().keeps_plan_of_invalid_approval
                 ? DiscardAndWaitForDecision(pass_.IntervalMs(), pass_)
                 : DiscardWithPlan(pass_);
    case rules::ConsumeStep::kError:
      break;
  }
  return PassResult::Error(held.error);
}

StepResult MigrationDispatch::Build(api::Job& job) {
  if (operation().read_only && !claim().job_uid().empty()) return WaitForPods();
  absl::StatusOr<api::Job> built =
      plan_ ? dispatch::BuildMigrationJob(pass_.resource(), claim(), &**plan_,
                                          pass_.context().configuration)
            : RebuildJob(pass_);
  if (built.ok()) {
    job = *std::move(built);
    return std::nullopt;
  }
  if (api::ApiErrorOf(built.status())) return PassResult::Error(built.status());
  return DiscardAsFailed(built.status().message(), pass_);
}

// build-the-job: the claim's recorded Job was deleted, but its Pods may still run.
StepResult MigrationDispatch::WaitForPods() {
  ASSIGN_OR_RETURN(const auto pods,
                   dispatch::PodsOf(pass_.client(), {metadata().namespace_(), claim().job_name(),
                                                     claim().job_uid()}));
  for (const auto& pod : pods) {
    if (dispatch::MayStillRead(*pod, pass_.timing(), pass_.NowMs())) {
      return PassResult::After(pass_.timing().supervision_poll_ms);
    }
  }
  pass_.client().Journal("retry-over-a-missing-job");
  return RetryReadOnly(nullptr, "the operation's Job no longer exists");
}

absl::StatusOr<api::AdmissionSnapshot> MigrationDispatch::ResolveSnapshot(const api::Job& job) {
  return dispatch::ResolveSnapshot(job, claim(), pass_.client());
}

PassResult MigrationDispatch::Refuse(rules::JobRefusal refusal, const absl::Status& why) {
  switch (rules::RefusalOf({.refusal = refusal,
                            .family = rules::Family::kMigration,
                            .mutating = operation().mutating})) {
    case rules::RefusalDisposition::kDiscard:
    case rules::RefusalDisposition::kDiscardPhaseFailed:
      return DiscardAsFailed(why.message(), pass_);
    case rules::RefusalDisposition::kFailureClaimKept:
      break;
  }
  return PassResult::Error(why);
}

StepResult MigrationDispatch::Consume() {
  const HeldApprovalRead held = ReadHeldApproval(pass_);
  if (held.facts.ref_set) pass_.client().Journal("spend-the-approval");
  switch (rules::ConsumeMigrationApproval(held.facts)) {
    case rules::ConsumeStep::kProceed:
      return std::nullopt;
    case rules::ConsumeStep::kRetire:
      return DiscardAndWaitForDecision(pass_.IntervalMs(), pass_);
    case rules::ConsumeStep::kWriteConsumed:
      RETURN_IF_ERROR(MarkConsumed(*held.approval, pass_));
      return std::nullopt;
    case rules::ConsumeStep::kError:
      break;
  }
  return PassResult::Error(held.error);
}

absl::Status MigrationDispatch::ShowRejection(const absl::Status& refusal) {
  const std::optional<dispatch::PodTrouble> trouble =
      dispatch::RejectionToShow(refusal, pass_.status().conditions());
  if (!trouble) return absl::OkStatus();
  const Moment moment{pass_.NowMs(), pass_.metadata().generation()};
  return pass_.WriteStatus(
      [&](api::PtahMigrationStatus& next) { ShowPodTrouble(*trouble, moment, next); });
}

PassResult MigrationDispatch::Unaccounted(const api::Stored<api::Job>* job, absl::string_view why) {
  return RecordUncertainRun(job, why, "", pass_);
}

PassResult MigrationDispatch::RetryReadOnly(const api::Stored<api::Job>* job,
                                            absl::string_view why) {
  return migration::RetryReadOnly(job, why, pass_);
}

absl::StatusOr<api::Job> RebuildJob(Pass& pass) {
  const api::ActiveOperation& claim = pass.claim();
  const api::Configuration& configuration = pass.context().configuration;
  if (!pass.operation().mutating) {
    return dispatch::BuildMigrationJob(pass.resource(), claim, nullptr, configuration);
  }
  auto plan = pass.client().Get<api::PtahMigrationPlan>(pass.metadata().namespace_(),
                                                        claim.plan_ref().name());
  if (!plan.ok() && !api::IsNotFound(plan.status())) return plan.status();
  if (!plan.ok() || (*plan)->metadata().uid() != claim.plan_ref().uid()) {
    return absl::FailedPreconditionError("the plan of the claim is gone or was replaced");
  }
  // A run that delays an upgrade was built with the old binding (finish-a-run-before-the-upgrade).
  return dispatch::IsInForce(pass.binding(), configuration)
             ? dispatch::BuildMigrationJob(pass.resource(), claim, &**plan, configuration)
             : dispatch::BuildMigrationJob(pass.resource(), claim, &**plan,
                                           dispatch::UnderBinding(pass.binding(), configuration));
}

}  // namespace lifecycle::migration
