#include "lifecycle/schema/claim_work.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/binding.h"
#include "lifecycle/dispatch/census.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/envelope.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/pod_trouble.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/dispatch_failure.h"
#include "lifecycle/rules/job_claim.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/outcome.h"
#include "lifecycle/schema/projection.h"
#include "lifecycle/schema/rotation.h"
#include "lifecycle/schema/suspension.h"

namespace lifecycle::schema {

using dispatch::StepResult;

absl::Status ClaimWork::WriteClaim(dispatch::ClaimEdit edit, api::Site site) {
  return pass_.WriteStatus(
      [&](api::PtahSchemaStatus& next) { edit(*next.mutable_active_operation()); }, site);
}

absl::Status ClaimWork::WriteLeaseEpoch(const std::string& epoch, const rules::LeaseUse& use,
                                        api::Site site) {
  const bool proving = ServesProof();
  return pass_.WriteStatus(
      [&](api::PtahSchemaStatus& next) {
        api::ActiveOperation& claim = *next.mutable_active_operation();
        claim.set_lease_epoch(epoch);
        if (use.latch) claim.set_lease_continuity_lost(true);
        if (!proving) return;
        api::PendingObservation& proof = *next.mutable_pending_observation();
        proof.set_lease_epoch(epoch);
        if (!use.demote_proof) return;
        proof.set_outcome(api::proof_outcome::kOutcomeUnknown);
        proof.clear_plan_required();
      },
      site);
}

absl::Status ClaimWork::ShowLeaseWait(bool waiting) {
  return pass_.ShowLeaseWait(waiting, claim().coordination_digest());
}

absl::Status ClaimWork::ShowRejection(const absl::Status& refusal) {
  const std::optional<dispatch::PodTrouble> trouble =
      dispatch::RejectionToShow(refusal, pass_.status().conditions());
  if (!trouble) return absl::OkStatus();
  return pass_.WriteStatus([&](api::PtahSchemaStatus& next) {
    pass_.SetCondition(api::condition::kReconciliationFailed, true, trouble->reason,
                       trouble->message, next);
  });
}

absl::Status ClaimWork::ReadPlanOnce() {
  if (plan_read_ || pass_.plan() == nullptr) return absl::OkStatus();
  ASSIGN_OR_RETURN(plan_, ReadPlan(pass_));
  plan_read_ = true;
  return absl::OkStatus();
}

absl::Status ClaimWork::ReadChunksOnce() {
  if (chunks_read_) return absl::OkStatus();
  RETURN_IF_ERROR(ReadPlanOnce());
  if (plan_) {
    ASSIGN_OR_RETURN(chunks_, ReadVerifiedChunks(pass_, **plan_));
  }
  chunks_read_ = true;
  return absl::OkStatus();
}

// authorize-the-claim. Runs before acquiring the realm, so an unauthorized claim can be dropped
// without the Lease.
StepResult ClaimWork::Authorize() {
  const bool apply = operation().mutating;
  const dispatch::Policy& policy = pass_.context().design.policy;
  if (apply && dispatch::IsTooLateToDispatch(policy, claim(), pass_.NowMs()))
    return DropLateApply(pass_);
  if (IsPausedBySuspension(pass_)) return SuspendClaim(pass_);
  if (!InputsHold(pass_.schema(), claim())) {
    constexpr char kWhy[] = "the claim's inputs changed before dispatch";
    return apply ? DropUndecidedPlan(pass_, kWhy) : DiscardReading(pass_, kWhy);
  }
  if (!policy.dispatches_in_refused_realm && !ServesProof()) {
    ASSIGN_OR_RETURN(const auto refusal,
                     dispatch::TakeCensus(dispatch::ClaimantOf(pass_), pass_.context()));
    if (refusal) {
      return apply ? DropUndecidedPlan(pass_, refusal->message)
                   : DiscardReading(pass_, refusal->message);
    }
  }
  if (apply) return AuthorizeApply();
  return claim().type() == api::operation::kVerify ? AuthorizeVerify() : std::nullopt;
}

StepResult ClaimWork::AuthorizeVerify() {
  ASSIGN_OR_RETURN(const std::optional<PolicyIdentity> policy, ReadPolicy(pass_));
  const PolicyIdentity claimed = {claim().verification_policy_uid(),
                                  claim().verification_policy_digest()};
  if (policy && *policy == claimed) return std::nullopt;
  return DropChangedPolicy(pass_);
}

StepResult ClaimWork::AuthorizeApply() {
  RETURN_IF_ERROR(ReadPlanOnce());
  if (!plan_ || !PlanIsCurrent(pass_.schema(), **plan_)) {
    return DropStalePlan(pass_, "the plan was deleted, was replaced or no longer matches status");
  }
  if (!PlanIsInForce(pass_)) return RotateBinding(pass_);
  RETURN_IF_ERROR(ReadChunksOnce());
  if (!chunks_) return DropStalePlan(pass_, "the plan cannot be reassembled from its chunks");
  ASSIGN_OR_RETURN(const std::optional<PolicyIdentity> policy, ReadPolicy(pass_));
  if (!PolicyBinds(policy, *pass_.plan())) return DropChangedPolicy(pass_);
  if (!ApprovalIsRequired(pass_)) return std::nullopt;
  ASSIGN_OR_RETURN(const std::optional<StoredApproval> approval,
                   ReadRecordedApproval(pass_, ApprovalCaller::kHoldingClaim));
  if (!approval) return DropInvalidApproval(pass_);
  return std::nullopt;
}

StepResult ClaimWork::Stage() {
  if (!operation().mutating) return std::nullopt;
  pass_.client().Journal("stage-the-plan");
  RETURN_IF_ERROR(ReadChunksOnce());
  if (!chunks_) return DropStalePlan(pass_, "the plan cannot be reassembled from its chunks");
  ASSIGN_OR_RETURN(const Staged staged, StageProjections(pass_, **plan_, *chunks_));
  if (staged == Staged::kConflict) {
    return DropPlanWithOccupiedName(pass_);
  }
  return std::nullopt;
}

StepResult ClaimWork::Rebuild(absl::StatusOr<api::Job>& rebuilt) {
  if (operation().mutating) {
    RETURN_IF_ERROR(ReadPlanOnce());
    // A plan republished under the same name is another plan.
    if (plan_ && (pass_.plan() == nullptr || (*plan_)->metadata().uid() != pass_.plan()->uid())) {
      plan_.reset();
    }
  }
  const api::Configuration& own = pass_.context().configuration;
  const api::PtahSchemaPlan* plan = plan_ ? &**plan_ : nullptr;
  // A run that delays an upgrade was built with the old binding (finish-a-run-before-the-upgrade).
  rebuilt = operation().mutating && !dispatch::IsInForce(binding(), own)
                ? dispatch::BuildSchemaJob(pass_.schema(), claim(), plan,
                                           dispatch::UnderBinding(binding(), own))
                : dispatch::BuildSchemaJob(pass_.schema(), claim(), plan, own);
  return std::nullopt;
}

StepResult ClaimWork::Build(api::Job& job) {
  if (operation().read_only && !claim().job_uid().empty()) {
    if (StepResult waiting = WaitForPodsOfLostJob()) return waiting;
  }
  absl::StatusOr<api::Job> built;
  if (StepResult ended = Rebuild(built)) return ended;
  if (built.ok()) {
    job = *std::move(built);
    return std::nullopt;
  }
  return operation().mutating ? DropStalePlan(pass_, built.status().message())
                              : FailAndKeepClaim(pass_, built.status().message());
}

absl::StatusOr<bool> ClaimWork::MayStillRead(const api::Job* existing) {
  const bool recorded = existing == nullptr || !claim().job_uid().empty();
  const std::string& uid = recorded ? claim().job_uid() : existing->metadata().uid();
  ASSIGN_OR_RETURN(
      const std::vector<api::Stored<api::Pod>> pods,
      dispatch::PodsOf(pass_.client(), {metadata().namespace_(), claim().job_name(), uid}));
  return std::any_of(pods.begin(), pods.end(), [this](const api::Stored<api::Pod>& pod) {
    return dispatch::MayStillRead(*pod, pass_.timing(), pass_.NowMs());
  });
}

bool ClaimWork::MayHaveCreated(const api::Job& job) const {
  if (rules::MayBeClaimedJob(rules::Family::kSchema, metadata(), claim().job_uid(), job))
    return true;
  const auto& annotations = job.metadata().annotations();
  const auto operation = annotations.find(api::annotation::kOperationId);
  return claim().job_uid().empty() && operation != annotations.end() &&
         operation->second == claim().id();
}

// build-the-job: if a read-only claim's recorded Job was deleted, waits for its Pods to stop and
// then starts a new attempt.
StepResult ClaimWork::WaitForPodsOfLostJob() {
  ASSIGN_OR_RETURN(const bool reads, MayStillRead());
  if (reads) return PassResult::After(pass_.timing().supervision_poll_ms);
  pass_.client().Journal("retry-over-a-missing-job");
  return RetryReading(pass_, nullptr, "the claim's Job no longer exists");
}

absl::StatusOr<api::AdmissionSnapshot> ClaimWork::ResolveSnapshot(const api::Job& job) {
  return dispatch::ResolveSnapshot(job, claim(), pass_.client());
}

api::PassResult ClaimWork::Refuse(rules::JobRefusal refusal, const absl::Status& why) {
  switch (rules::RefusalOf(
      {.refusal = refusal, .family = rules::Family::kSchema, .mutating = operation().mutating})) {
    case rules::RefusalDisposition::kFailureClaimKept:
      break;
    case rules::RefusalDisposition::kDiscard:
    case rules::RefusalDisposition::kDiscardPhaseFailed:
      return DiscardReading(pass_, why.message());
  }
  return FailAndKeepClaim(pass_, why.message());
}

StepResult ClaimWork::Consume() {
  if (!ApprovalIsRequired(pass_)) return std::nullopt;
  pass_.client().Journal("spend-the-approval");
  ASSIGN_OR_RETURN(const std::optional<StoredApproval> approval,
                   ReadRecordedApproval(pass_, ApprovalCaller::kHoldingClaim));
  if (!approval) return DropInvalidApproval(pass_);
  RETURN_IF_ERROR(SpendApproval(pass_, *approval));
  return std::nullopt;
}

// The Job is ignored: its UID was never recorded, so the webhook would refuse its TTL.
api::PassResult ClaimWork::Unaccounted(const api::Stored<api::Job>*, absl::string_view why) {
  return RecordUnknownOutcome(pass_, {.why = why});
}

api::PassResult ClaimWork::RetryReadOnly(const api::Stored<api::Job>* job, absl::string_view why) {
  return RetryReading(pass_, job, why);
}

}  // namespace lifecycle::schema
