#include "lifecycle/schema/discard.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/dispatch/cleanup.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/claims.h"

namespace lifecycle::schema {
namespace {

// Applies `edit` and discards any claim in one status patch.
absl::Status WriteOrRetire(Pass& pass, StatusEdit edit, api::Site site = api::Site::Here()) {
  return pass.claim() == nullptr ? pass.WriteStatus(edit, site)
                                 : pass.RetireClaim(rules::Disposition::kDiscard, edit, site);
}

// If the write succeeded, calls HandBack and returns `result`.
PassResult EndWith(Pass& pass, const absl::Status& written, PassResult result) {
  RETURN_IF_ERROR(written);
  RETURN_IF_ERROR(pass.HandBack());
  return result;
}

// Clears the plan. An outstanding proof restarts from Observe.
void ClearPlan(Pass& pass, const char* phase, absl::string_view why, api::PtahSchemaStatus& next) {
  constexpr char kReason[] = "PlanNoLongerCurrent";
  next.clear_plan();
  next.set_phase(phase);
  if (next.has_pending_observation()) {
    next.set_phase(api::phase::kVerifyingConvergence);
    next.mutable_pending_observation()->clear_plan_required();
  }
  pass.SetCondition(api::condition::kPlanReady, false, kReason, why, next);
  pass.SetCondition(api::condition::kApprovalRequired, false, kReason, "", next);
}

// Restores the refresh deadline if writing a claim cleared it.
void KeepRefreshDeadline(Pass& pass, api::PtahSchemaStatus& next) {
  if (next.next_reconciliation_time_ms() == 0) {
    next.set_next_reconciliation_time_ms(pass.NowMs() + pass.IntervalMs());
  }
}

int64_t UntilRefresh(Pass& pass) {
  return std::max<int64_t>(0, pass.status().next_reconciliation_time_ms() - pass.NowMs());
}

// The delay is capped during a proof, so that its Lease is renewed in time.
int64_t RetryDelayMs(Pass& pass) {
  const int64_t delay_ms = pass.RetryMs();
  return pass.proof() == nullptr ? delay_ms : std::min(delay_ms, pass.timing().supervision_poll_ms);
}

// Sets the condition to False that the claim's reading would have confirmed.
void ShowSubjectInDoubt(Pass& pass, api::PtahSchemaStatus& next) {
  const std::string& type = pass.claim()->type();
  if (type == api::operation::kVerify) return;
  pass.SetCondition(type == api::operation::kResolve ? api::condition::kArtifactResolved
                                                     : api::condition::kDatabaseReachable,
                    false, api::phase::kFailed, "", next);
}

}  // namespace

void SetFailure(Pass& pass, absl::string_view why, api::PtahSchemaStatus& next) {
  next.set_phase(api::phase::kFailed);
  next.set_next_reconciliation_time_ms(pass.NowMs() + pass.RetryMs());
  pass.SetCondition(api::condition::kReconciliationFailed, true, "OperationFailed", why, next);
}

dispatch::StepResult AwaitReaders(Pass& pass) {
  ClaimWork work(pass);
  if (work.ServesProof() || !work.HoldsRealm() || work.claim().job_uid().empty()) {
    return std::nullopt;
  }
  ASSIGN_OR_RETURN(const bool reads, work.MayStillRead());
  if (!reads) return std::nullopt;
  if (dispatch::StepResult ended = dispatch::TakeRealm(work, pass.context())) return ended;
  return PassResult::After(pass.timing().supervision_poll_ms);
}

PassResult DropStalePlan(Pass& pass, absl::string_view why) {
  pass.client().Journal("discard-the-plan");
  RETURN_IF_ERROR(MarkRecordedApprovalStale(pass));
  const absl::Status written = WriteOrRetire(pass, [&](api::PtahSchemaStatus& next) {
    ClearPlan(pass, api::phase::kObserving, why, next);
  });
  return EndWith(pass, written, PassResult::Now());
}

PassResult DropUndecidedPlan(Pass& pass, absl::string_view why) {
  pass.client().Journal("discard-the-plan");
  const absl::Status written = WriteOrRetire(pass, [&](api::PtahSchemaStatus& next) {
    ClearPlan(pass, api::phase::kObserving, why, next);
  });
  return EndWith(pass, written, PassResult::Now());
}

PassResult DropPlanWithOccupiedName(Pass& pass) {
  pass.client().Journal("give-up-an-occupied-projection");
  constexpr char kWhy[] = "an unrelated ConfigMap has the name of a plan projection";
  RETURN_IF_ERROR(MarkRecordedApprovalStale(pass));
  const absl::Status written = WriteOrRetire(pass, [&](api::PtahSchemaStatus& next) {
    ClearPlan(pass, api::phase::kFailed, kWhy, next);
    SetFailure(pass, kWhy, next);
  });
  return EndWith(pass, written, PassResult::After(pass.RetryMs()));
}

PassResult DropChangedPolicy(Pass& pass) {
  pass.client().Journal("follow-the-new-policy");
  RETURN_IF_ERROR(MarkRecordedApprovalStale(pass));
  const absl::Status written = WriteOrRetire(pass, [&](api::PtahSchemaStatus& next) {
    ClearPlan(pass, api::phase::kVerifying, "the verification policy changed", next);
    api::SourceRecord& source = *next.mutable_source();
    source.clear_verified();
    source.clear_verified_at_ms();
    source.clear_verification_policy_uid();
    source.clear_verification_policy_digest();
    pass.SetCondition(api::condition::kArtifactVerified, false, "VerificationPolicyChanged", "",
                      next);
  });
  return EndWith(pass, written, PassResult::Now());
}

PassResult DropInvalidApproval(Pass& pass) {
  if (!pass.context().design.policy.keeps_plan_of_invalid_approval) {
    return DropStalePlan(pass, "the plan's approval is no longer valid");
  }
  pass.client().Journal("ask-for-another-approval");
  constexpr char kReason[] = "ApprovalNoLongerValid";
  const absl::Status written = WriteOrRetire(pass, [&](api::PtahSchemaStatus& next) {
    next.mutable_plan()->clear_approval();
    next.set_phase(api::phase::kAwaitingApproval);
    KeepRefreshDeadline(pass, next);
    pass.SetCondition(api::condition::kApprovalRequired, true, kReason, "", next);
  });
  return EndWith(pass, written, PassResult::After(UntilRefresh(pass)));
}

PassResult DropLateApply(Pass& pass) {
  pass.client().Journal("retire-a-late-apply");
  const bool approval = ApprovalIsRequired(pass);
  const absl::Status written = WriteOrRetire(pass, [&](api::PtahSchemaStatus& next) {
    next.set_phase(approval ? api::phase::kAwaitingApproval : api::phase::kReadyToApply);
    next.set_next_reconciliation_time_ms(pass.NowMs());
    pass.SetCondition(api::condition::kApprovalRequired, approval,
                      api::event::kDispatchWindowPassed, "", next);
  });
  if (written.ok()) dispatch::ReportLateApply(pass.key(), pass.client());
  return EndWith(pass, written, PassResult::Now());
}

PassResult DiscardReading(Pass& pass, absl::string_view why) {
  if (dispatch::StepResult waiting = AwaitReaders(pass)) return *std::move(waiting);
  pass.client().Journal("discard-the-reading");
  if (pass.ClaimServesProof()) {
    return EndWith(pass,
                   pass.RetireClaim(rules::Disposition::kDiscard,
                                    [](api::PtahSchemaStatus& next) {
                                      next.set_phase(api::phase::kVerifyingConvergence);
                                    }),
                   PassResult::Now());
  }
  const absl::Status written =
      pass.RetireClaim(rules::Disposition::kDiscard, [&](api::PtahSchemaStatus& next) {
        ClearPlan(pass, api::phase::kPending, why, next);
        next.mutable_source()->clear_verified();
      });
  return EndWith(pass, written, PassResult::Now());
}

std::string WithAdviceOnProof(const Pass& pass, absl::string_view why) {
  // The advice must fit into the 1024 bytes of a condition's message.
  constexpr size_t kCauseBytesMax = 700;
  std::string message = absl::StrCat(dispatch::Shortened(why, kCauseBytesMax),
                                     "; the realm stays locked until the last Apply is proved: "
                                     "remove the cause");
  if (!pass.context().design.policy.user_settles_proof) return message;
  return absl::StrCat(message, ", or end the proof with the annotation ",
                      api::annotation::kSettleProof, "=", pass.proof()->apply_operation_id());
}

PassResult FailReading(Pass& pass, const api::Stored<api::Job>* job, absl::string_view why) {
  if (dispatch::StepResult waiting = AwaitReaders(pass)) return *std::move(waiting);
  const bool proves = pass.ClaimServesProof();
  pass.client().Journal(proves ? "report-a-proof-that-cannot-finish" : "resolve-the-source-again");
  if (job != nullptr) {
    api::Stored<api::Job> own = *job;
    RETURN_IF_ERROR(SetCleanupTtl(pass, own));
  }
  const absl::Status written =
      pass.RetireClaim(rules::Disposition::kDiscard, [&](api::PtahSchemaStatus& next) {
        ShowSubjectInDoubt(pass, next);
        if (proves) {
          TryTheOtherConnection(pass, *next.mutable_pending_observation());
          return SetFailure(pass, WithAdviceOnProof(pass, why), next);
        }
        ClearPlan(pass, api::phase::kFailed, why, next);
        SetFailure(pass, why, next);
      });
  return EndWith(pass, written, PassResult::After(RetryDelayMs(pass)));
}

PassResult RetryReading(Pass& pass, const api::Stored<api::Job>* job, absl::string_view why) {
  if (dispatch::StepResult waiting = AwaitReaders(pass)) return *std::move(waiting);
  pass.client().Journal("retry-the-reading");
  if (job != nullptr) {
    api::Stored<api::Job> own = *job;
    RETURN_IF_ERROR(SetCleanupTtl(pass, own));
  }
  RETURN_IF_ERROR(
      pass.StartNextAttempt([&](api::PtahSchemaStatus& next) { SetFailure(pass, why, next); }));
  RETURN_IF_ERROR(pass.PerformRelease());
  return PassResult::After(RetryDelayMs(pass));
}

PassResult ResolveSourceAgain(Pass& pass, api::Stored<api::Job>& job, absl::string_view why) {
  pass.client().Journal("resolve-the-source-again");
  RETURN_IF_ERROR(SetCleanupTtl(pass, job));
  const absl::Status written =
      pass.RetireClaim(rules::Disposition::kDiscard, [&](api::PtahSchemaStatus& next) {
        ClearPlan(pass, api::phase::kFailed, why, next);
        SetFailure(pass, why, next);
      });
  return EndWith(pass, written, PassResult::After(pass.RetryMs()));
}

PassResult FailAndKeepClaim(Pass& pass, absl::string_view why) {
  RETURN_IF_ERROR(
      pass.WriteStatus([&](api::PtahSchemaStatus& next) { SetFailure(pass, why, next); }));
  return PassResult::After(RetryDelayMs(pass));
}

absl::Status SetCleanupTtl(Pass& pass, api::Stored<api::Job>& job, api::Site site) {
  ASSIGN_OR_RETURN(job, dispatch::SetCleanupTtl(job, pass.context(), site));
  pass.NoteCleanup(*job);
  return absl::OkStatus();
}

}  // namespace lifecycle::schema
