#include "lifecycle/schema/proof.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/lingering_pods.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/lease/target_lock.h"
#include "lifecycle/rules/lease_rule.h"
#include "lifecycle/rules/may_still_write.h"
#include "lifecycle/schema/claims.h"
#include "lifecycle/schema/retired.h"
#include "lifecycle/schema/settlement.h"

namespace lifecycle::schema {

using dispatch::StepResult;

// The Lease is held under the Apply's operation ID. If its epoch changed, another holder may have
// written to the database, so the outcome becomes unknown and the proof restarts
// (proof-lease-lost).
StepResult RenewProof(Pass& pass) {
  pass.client().Journal("renew-for-the-proof");
  const api::PendingObservation& proof = *pass.proof();
  ASSIGN_OR_RETURN(const lease::Acquisition acquisition,
                   lease::Acquire(pass.client(), pass.context().memory,
                                  pass.context().configuration.coordination_namespace,
                                  {.coordination_digest = proof.coordination_digest(),
                                   .resource_uid = pass.metadata().uid(),
                                   .operation_id = proof.apply_operation_id(),
                                   .duration_seconds = proof.lease_duration_seconds(),
                                   .expected_epoch = proof.lease_epoch(),
                                   .confirm = dispatch::ConfirmationOf(
                                       pass.key(), proof.apply_operation_id(), pass.context())}));
  RETURN_IF_ERROR(acquisition.refused);
  const rules::LeaseUse use =
      rules::UseOfProofLease({.contended = !acquisition.acquired,
                              .epoch_equal = acquisition.epoch == proof.lease_epoch(),
                              .continuity_lost = acquisition.continuity_lost});
  if (use.pass == rules::LeasePass::kProceeds) {
    RETURN_IF_ERROR(pass.ShowLeaseWait(false, proof.coordination_digest()));
    return std::nullopt;
  }
  if (use.pass == rules::LeasePass::kEndsRequeueLater) {
    // Nothing may be stored after a failed Lease write, so the next poll reports that wait.
    if (!acquisition.after_conflict) {
      pass.client().Journal("report-a-wait-for-the-lease");
      RETURN_IF_ERROR(pass.ShowLeaseWait(true, proof.coordination_digest()));
    }
    return PassResult::After(dispatch::ContentionWaitMs(acquisition.wait_ms, pass.timing()));
  }
  return NowOr(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    api::PendingObservation& record = *next.mutable_pending_observation();
    record.set_lease_epoch(acquisition.epoch);
    record.set_outcome(api::proof_outcome::kOutcomeUnknown);
    record.clear_plan_required();
  }));
}

namespace {

// Lists the Apply's Pods and merges the evidence into the pending observation.
absl::StatusOr<rules::PodsRead> ReadApplyPods(Pass& pass) {
  const api::PendingObservation& proof = *pass.proof();
  ASSIGN_OR_RETURN(const dispatch::PodEvidence evidence,
                   dispatch::CollectPodEvidence(pass.client(),
                                                {pass.metadata().namespace_(),
                                                 proof.apply_job_name(), proof.apply_job_uid()},
                                                proof.admission_snapshot(), nullptr));
  api::PendingObservation merged = proof;
  if (dispatch::MergePodEvidence(evidence, merged)) {
    RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
      *next.mutable_pending_observation() = std::move(merged);
    }));
  }
  return evidence.all_stopped ? rules::PodsRead::kAllStopped : rules::PodsRead::kSomeNotStopped;
}

}  // namespace

absl::StatusOr<bool> ApplyPodMayRun(Pass& pass) {
  pass.client().Journal("watch-the-applys-pods");
  rules::ObservedApplyFacts facts = {.retirement_names_job = RetirementNamesApply(pass),
                                     .uid_known = !pass.proof()->apply_job_uid().empty()};
  rules::ApplyPodStep step = rules::ApplyPodMayRun(facts);
  if (step.response == rules::ApplyPodResult::kListPods) {
    ASSIGN_OR_RETURN(const rules::PodsRead pods, ReadApplyPods(pass));
    facts.pods = pods;
    step = rules::ApplyPodMayRun(facts);
  }
  if (facts.retirement_names_job) {
    const bool running = facts.pods == rules::PodsRead::kSomeNotStopped;
    RETURN_IF_ERROR(WorkOffRetiredApply(pass, running));
  }
  return step.response == rules::ApplyPodResult::kYes;
}

absl::Status ShowLingeringPods(Pass& pass, bool active) {
  const api::PendingObservation& proof = *pass.proof();
  const std::optional<std::string> message = dispatch::LingeringPodsToShow(
      pass.client(), {pass.metadata().namespace_(), proof.apply_job_name(), proof.apply_job_uid()},
      active && pass.NowMs() >= proof.observe_after_ms(), pass.status().conditions());
  if (!message) return absl::OkStatus();
  pass.client().Journal("report-a-lingering-pod");
  const char* reason =
      message->empty() ? api::phase::kVerifyingConvergence : dispatch::kPodNotStopped;
  return pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    // This replaces the explanation of a blocked proof. Its next reading finds the cause again.
    if (next.phase() == api::phase::kBlocked) next.set_phase(api::phase::kVerifyingConvergence);
    pass.SetCondition(api::condition::kReady, false, reason, *message, next);
  });
}

PassResult WorkOnProof(Pass& pass) {
  if (StepResult ended = RenewProof(pass)) return *std::move(ended);
  ASSIGN_OR_RETURN(const bool active, ApplyPodMayRun(pass));
  RETURN_IF_ERROR(ShowLingeringPods(pass, active));
  const int64_t poll_ms = pass.timing().supervision_poll_ms;
  const int64_t left_ms = pass.proof()->observe_after_ms() - pass.NowMs();
  if (!active && left_ms <= 0) {
    if (UserSettledProof(pass)) return WaiveProof(pass);
    const int64_t pause_ms = pass.status().next_reconciliation_time_ms() - pass.NowMs();
    const bool is_blocked = pass.status().phase() == api::phase::kBlocked;
    const bool has_failed = pass.status().phase() == api::phase::kFailed;
    if (!(is_blocked || has_failed) || pause_ms <= 0) return ClaimProof(pass);
    pass.client().Journal(is_blocked ? "wait-for-the-proofs-database" : "pause-after-a-failure");
    return PassResult::After(std::min(pause_ms, poll_ms));
  }
  pass.client().Journal("wait-out-the-apply");
  return PassResult::After(active ? poll_ms : std::min(left_ms, poll_ms));
}

}  // namespace lifecycle::schema
