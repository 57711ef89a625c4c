#include "lifecycle/schema/results.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/dispatch/refusal.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/decide.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/plan_object.h"
#include "lifecycle/schema/publication.h"
#include "lifecycle/schema/settlement.h"

namespace lifecycle::schema {
namespace {

using StoredJob = api::Stored<api::Job>;

constexpr int kDriftFindingsMax = 64;

// record-a-reading: sets the TTL, stores the result and clears the claim, then releases the realm.
PassResult Retire(Pass& pass, StoredJob& job, StatusEdit edit, api::Site site = api::Site::Here()) {
  pass.client().Journal("record-a-reading");
  RETURN_IF_ERROR(SetCleanupTtl(pass, job));
  RETURN_IF_ERROR(pass.RetireClaim(rules::Disposition::kAccounted, edit, site));
  return NowOr(pass.HandBack());
}

PassResult AcceptResolve(Pass& pass, StoredJob& job, const api::FramePayload& frame) {
  const api::SourceRecord& before = pass.status().source();
  const bool moved = before.digest() != frame.resolved_digest() ||
                     before.resolved_reference() != frame.resolved_reference();
  // The approval was for a plan of the previous artifact.
  RETURN_IF_ERROR(moved ? MarkRecordedApprovalStale(pass) : absl::OkStatus());
  return Retire(pass, job, [&](api::PtahSchemaStatus& next) {
    api::SourceRecord source;
    source.set_requested_reference(pass.spec().desired().oci_ref());
    source.set_resolved_reference(frame.resolved_reference());
    source.set_digest(frame.resolved_digest());
    source.set_media_type(frame.resolved_media_type());
    source.set_size(frame.resolved_size());
    source.set_resolved_at_ms(pass.NowMs());
    *next.mutable_source() = std::move(source);
    if (moved) {
      next.clear_plan();
      next.clear_applied();
    }
    next.set_phase(api::phase::kVerifying);
    pass.SetCondition(api::condition::kArtifactResolved, true, "Resolved", "", next);
  });
}

// check-a-reading: both the frame's policy and the current policy must match the claim's.
PassResult AcceptVerify(Pass& pass, StoredJob& job, const api::FramePayload& frame) {
  const PolicyIdentity claimed = {pass.claim()->verification_policy_uid(),
                                  pass.claim()->verification_policy_digest()};
  ASSIGN_OR_RETURN(const std::optional<PolicyIdentity> policy, ReadPolicy(pass));
  if (!policy || *policy != claimed) {
    RETURN_IF_ERROR(SetCleanupTtl(pass, job));
    return DropChangedPolicy(pass);
  }
  if (frame.verification_policy_digest() != claimed.digest) {
    return FailReading(pass, &job, "the result is for a different verification policy");
  }
  if (frame.resolved_digest() != pass.status().source().digest()) {
    return FailReading(pass, &job, "a different artifact was verified");
  }
  const bool refused = frame.has_error();
  if (refused) pass.client().Journal("record-a-refused-artifact");
  // The artifact may be signed again, and then give the same plan.
  RETURN_IF_ERROR(refused ? SweepOtherApprovals(pass, "") : absl::OkStatus());
  return Retire(pass, job, [&](api::PtahSchemaStatus& next) {
    api::SourceRecord& source = *next.mutable_source();
    source.set_verification_policy_uid(claimed.uid);
    source.set_verification_policy_digest(claimed.digest);
    source.set_artifact_type(frame.observed_artifact_type());
    source.set_verified(!refused);
    if (!refused) source.set_verified_at_ms(pass.NowMs());
    next.set_phase(refused ? api::phase::kBlocked : api::phase::kObserving);
    if (refused) next.set_next_reconciliation_time_ms(pass.NowMs() + pass.IntervalMs());
    pass.SetCondition(api::condition::kArtifactVerified, !refused,
                      refused ? api::error_code::kVerificationRefused : "Verified",
                      frame.error().message(), next);
    if (refused) {
      CloseApproval(pass, api::error_code::kVerificationRefused, frame.error().message(), next);
    }
  });
}

// Clears the plan but not its approval, because the next Plan may be identical
// (keep-what-still-fits).
PassResult AcceptObserve(Pass& pass, StoredJob& job, const api::FramePayload& frame) {
  if (frame.coordination_digest() != pass.claim()->coordination_digest()) {
    return FailReading(pass, &job, "a different database was read");
  }
  return Retire(pass, job, [&](api::PtahSchemaStatus& next) {
    *next.mutable_target() = TargetRecordOf(pass, frame, pass.NowMs());
    next.clear_plan();
    next.set_phase(api::phase::kPlanning);
    ShowDatabaseReached(pass, next);
    pass.SetCondition(api::condition::kDriftDetected, frame.observed_drift(), "Observed", "", next);
  });
}

PassResult BlockOnProtectedTable(Pass& pass, StoredJob& job, const api::FramePayload& frame) {
  RETURN_IF_ERROR(SweepOtherApprovals(pass, ""));
  return Retire(pass, job, [&](api::PtahSchemaStatus& next) {
    next.set_next_reconciliation_time_ms(pass.NowMs() + pass.IntervalMs());
    ShowRefusedPlan(pass, frame.error(), next);
  });
}

// report-an-occupied-plan-name. No plan results, so no approval can still be used.
PassResult ReportOccupiedName(Pass& pass, StoredJob& job, absl::string_view why) {
  pass.client().Journal("report-an-occupied-plan-name");
  RETURN_IF_ERROR(SweepOtherApprovals(pass, ""));
  return ResolveSourceAgain(pass, job, why);
}

// schema-plan-recorded: an ordinary Plan.
PassResult AcceptPlan(Pass& pass, StoredJob& job, const api::FramePayload& frame) {
  if (frame.coordination_digest() != pass.claim()->coordination_digest()) {
    return FailReading(pass, &job, "the plan was computed for a different realm");
  }
  if (frame.target_identity_digest() != pass.claim()->target_identity_digest()) {
    return ResolveSourceAgain(pass, job, "the planned database differs from the observed database");
  }
  if (frame.has_error()) return BlockOnProtectedTable(pass, job, frame);
  std::optional<api::PlanRecord> plan;
  const bool changes = frame.plan_outcome() == api::plan_outcome::kChanges;
  if (!changes && frame.plan_outcome() != api::plan_outcome::kNoChanges) {
    return FailReading(pass, &job, "the result has no valid plan outcome");
  }
  if (changes) {
    RETURN_IF_ERROR(SetCleanupTtl(pass, job));
    ASSIGN_OR_RETURN(Published published, PublishPlan(pass, frame));
    if (published.name_is_occupied) return ReportOccupiedName(pass, job, published.why_not);
    if (!published.plan) return FailReading(pass, &job, published.why_not);
    plan = RecordOf(**published.plan);
  }
  pass.client().Journal("keep-what-still-fits");
  RETURN_IF_ERROR(SweepOtherApprovals(pass, plan ? plan->uid() : ""));
  return Retire(pass, job, [&](api::PtahSchemaStatus& next) {
    next.set_next_reconciliation_time_ms(pass.NowMs() + pass.IntervalMs());
    next.set_last_successful_reconciliation_ms(pass.NowMs());
    ShowPlanResult(pass, std::move(plan), "PlannedWithoutChanges", next);
  });
}

}  // namespace

bool IsAccountedRefusal(const Pass& pass, const api::FramePayload& frame) {
  const std::string& type = pass.claim()->type();
  const std::string& code = frame.error().code();
  return (type == api::operation::kVerify && code == api::error_code::kVerificationRefused) ||
         (type == api::operation::kPlan && code == api::error_code::kProtectedTable) ||
         (pass.ClaimServesProof() && code == api::error_code::kArtifactNotFound);
}

PassResult AcceptReading(Pass& pass, StoredJob& job, const api::FramePayload& frame) {
  pass.client().Journal("check-a-reading");
  if (pass.ClaimServesProof()) return AcceptProofReading(pass, job, frame);
  const std::string& type = pass.claim()->type();
  if (type == api::operation::kResolve) return AcceptResolve(pass, job, frame);
  if (type == api::operation::kVerify) return AcceptVerify(pass, job, frame);
  if (type == api::operation::kObserve) return AcceptObserve(pass, job, frame);
  const PassResult ended = AcceptPlan(pass, job, frame);
  // A retry of the write would keep the realm for as long as the refusal lasts.
  const std::optional<std::string> refusal =
      dispatch::ReportRefusedPlan(ended.status, pass.key(), pass.client());
  return refusal ? ResolveSourceAgain(pass, job, *refusal) : ended;
}

api::TargetRecord TargetRecordOf(const Pass& pass, const api::FramePayload& frame, int64_t now_ms) {
  api::TargetRecord target;
  target.set_engine(pass.claim()->target().engine());
  target.set_coordination_digest(frame.coordination_digest());
  target.set_identity_digest(frame.target_identity_digest());
  target.set_drift_report_digest(frame.drift_report_digest());
  target.set_last_observed_at_ms(now_ms);
  target.set_highest_drift_severity(frame.highest_drift_severity());
  target.set_drift_finding_count(frame.drift_finding_count());
  const int shown = std::min(frame.drift_findings_size(), kDriftFindingsMax);
  for (int i = 0; i < shown; ++i) *target.add_drift_findings() = frame.drift_findings(i);
  target.set_drift_findings_truncated(frame.truncation().drift_findings() ||
                                      frame.drift_findings_size() > kDriftFindingsMax);
  return target;
}

}  // namespace lifecycle::schema
