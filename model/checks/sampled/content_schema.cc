// See: lifecycle/api/schema.proto.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "lifecycle/api/names.h"
#include "model/catalog/objects.h"
#include "model/checks/sampled/content.h"
#include "model/guarantees/authorization.h"
#include "model/passes/check_context.h"

namespace model::sampled {
namespace {

class SchemaWrite {
 public:
  SchemaWrite(const CheckContext& context, Fields& fields)
      : context_(context),
        fields_(fields),
        spec_(context.after.schema->spec()),
        was_(context.before.schema->status()),
        is_(context.after.schema->status()) {}

  void Check() {
    if (Has(Write::kClaimWritten)) Claim();
    if (Has(Write::kSchemaBindingRotated)) Rotation();
    if (is_.has_plan() && is_.plan().uid() != was_.plan().uid()) Plan();
    if (Has(Write::kApprovalReserved)) Approval();
    if (RetiresApply(context_) && is_.has_pending_observation()) Proof();
    if (is_.has_applied() && !SameMessage(is_.applied(), was_.applied())) Applied();
    if (was_.has_active_operation() && !is_.has_active_operation()) Retirement();
    if (is_.phase() != was_.phase()) Phase();
    Shows(api::condition::kArtifactVerified, is_.source().verified());
    if (was_.source().verified() && is_.phase() == api::phase::kVerifying) {
      fields_.Copied(is_.source(), api::SourceRecord(),
                     "verified verified_at_ms verification_policy_uid verification_policy_digest");
    }
    if (Has(Write::kProofLeaseLost)) {
      fields_.Expect("planRequired", !is_.pending_observation().plan_required());
      fields_.Expect("outcome", IsUnknownOutcome(is_.pending_observation().outcome()));
    }
  }

 private:
  bool Has(Write write) const { return context_.write.writes.Has(write); }
  void Shows(const char* type, bool value) {
    fields_.Expect(type, IsTrue(is_.conditions(), type) == value);
  }
  void IsNow(const char* name, int64_t at_ms) { fields_.Pin(name, at_ms, context_.WallMs()); }
  void PhaseIs(const char* phase) { fields_.Expect("phase", is_.phase() == phase); }

  void Claim() {
    const api::ActiveOperation& claim = is_.active_operation();
    IsNow("lastAttemptTime", is_.last_attempt_time_ms());
    Shows(api::condition::kApplying, IsApply(claim));
    // Starting an operation changes nothing that is known about the artifact or the database.
    for (const char* type : {api::condition::kArtifactResolved, api::condition::kDatabaseReachable,
                             api::condition::kDriftDetected, api::condition::kPlanReady}) {
      Shows(type, IsTrue(was_.conditions(), type));
    }
    // A refresh keeps both. For a new generation, status-is-true says whether Ready may stay.
    if (is_.observed_generation() == was_.observed_generation()) {
      Shows(api::condition::kInSync, IsTrue(was_.conditions(), api::condition::kInSync));
      Shows(api::condition::kReady, IsTrue(was_.conditions(), api::condition::kReady));
    } else if (!IsTrue(is_.conditions(), api::condition::kReady)) {
      Shows(api::condition::kInSync, false);
    }
    if (is_.has_pending_observation()) {
      fields_.Copied(is_, is_.pending_observation(), "observed_generation=apply_generation");
      fields_.Copied(
          claim, is_.pending_observation(),
          "coordination_digest lease_duration_seconds lease_epoch "
          "target_identity_digest=plan.target_identity_digest observation_exclude=exclude "
          "observation_protected_tables=protected_tables observation_severity=drift_severity");
      return ConnectionOfProof(claim, is_.pending_observation());
    }
    Shows(api::condition::kEngineSupported, true);
    if (claim.type() == api::operation::kResolve) return;
    fields_.CopiedByName(claim.source(), is_.source());
    fields_.CopiedByName(claim.source(), spec_.desired());
    if (claim.type() != api::operation::kPlan && !IsApply(claim)) return;
    fields_.Copied(claim, is_.target(), "target_identity_digest=identity_digest");
    fields_.Copied(claim, spec_,
                   "observation_dev=dev observation_protected_tables=policy.protected_tables");
  }

  // prove-through-the-current-secret.
  void ConnectionOfProof(const api::ActiveOperation& claim, const api::PendingObservation& proof) {
    if (!proof.connects_as_specified()) {
      return fields_.Copied(claim, proof,
                            "target source observation_dev=dev "
                            "observation_connect_timeout_seconds=connect_timeout_seconds "
                            "observation_lock_timeout_seconds=lock_timeout_seconds");
    }
    fields_.Copied(claim.source(), proof.source(), "resolved_reference digest");
    fields_.Copied(claim.target(), proof.target(), "engine");
    fields_.Copied(claim.target(), spec_.target(), "url_from");
    fields_.CopiedByName(claim.source(), spec_.desired());
    fields_.Copied(
        claim, spec_,
        "observation_dev=dev observation_lock_timeout_seconds=policy.lock_timeout_seconds "
        "observation_connect_timeout_seconds=execution.connect_timeout_seconds");
  }

  void Rotation() {
    fields_.Expect("source.verified", !is_.source().verified());
    Shows(api::condition::kReady, false);
    if (!is_.has_pending_binding_retirement()) return;
    const api::PendingBindingRetirement& record = is_.pending_binding_retirement();
    fields_.Copied(record, was_, "retired_epoch=execution_binding.epoch");
    fields_.CopiedByName(record.plan(), was_.plan());
    if (!record.has_job()) return;
    if (was_.has_active_operation()) {
      return fields_.Copied(record.job(), was_.active_operation(),
                            "operation=type name=job_name uid=job_uid");
    }
    fields_.Copied(record.job(), was_.pending_observation(),
                   "name=apply_job_name uid=apply_job_uid");
    fields_.Expect("job.operation", record.job().operation() == api::operation::kApply);
  }

  void Plan() {
    const auto* plan =
        context_.world.Get<api::PtahSchemaPlan>(context_.after.key->namespace_, is_.plan().name());
    if (plan == nullptr) return fields_.Expect("plan.name", false);
    fields_.CopiedByName(is_.plan(), plan->spec());
    fields_.Copied(is_.plan(), plan->metadata(), "uid created_at_ms=creation_timestamp_ms");
    Shows(api::condition::kPlanReady, true);
    const bool destructive = plan->spec().destructive();
    const std::string& policy = spec_.policy().apply();
    if (policy == "Never" || (destructive && !spec_.policy().allow_destructive())) {
      const std::string& why = ConditionOf(is_.conditions(), api::condition::kReady).message();
      fields_.Expect("Ready's message", !why.empty());
      return PhaseIs(api::phase::kBlocked);
    }
    const bool unattended = policy == "Always" && !destructive &&
                            plan->spec().privilege_changes().empty() &&
                            !guarantees::HasUnconfirmedSuccess(context_.after);
    if (unattended || policy == "Always" || policy == "OnApproval" || policy.empty()) {
      PhaseIs(unattended ? api::phase::kReadyToApply : api::phase::kAwaitingApproval);
    }
  }

  void Approval() {
    const api::PlanApproval& record = is_.plan().approval();
    const auto* approval =
        context_.world.Get<api::PtahSchemaApproval>(context_.after.key->namespace_, record.name());
    // It may have been deleted after a resumed pass read it.
    if (approval == nullptr) return fields_.Expect("approval.name", context_.trace.resumed);
    fields_.CopiedByName(record, approval->metadata());
    fields_.CopiedByName(record, approval->spec());
  }

  void Proof() {
    const api::PendingObservation& proof = is_.pending_observation();
    const api::ActiveOperation& claim = was_.active_operation();
    fields_.Copied(
        proof, was_,
        "plan apply_generation=observed_generation lease_epoch=active_operation.lease_epoch");
    CheckDispatcher(context_, proof.dispatched_by(), fields_);
    PhaseIs(api::phase::kVerifyingConvergence);
    const bool unknown = IsUnknownOutcome(proof.outcome());
    Shows(api::condition::kReconciliationFailed, unknown);
    const api::Condition& failed =
        ConditionOf(is_.conditions(), api::condition::kReconciliationFailed);
    fields_.Expect("ReconciliationFailed's reason",
                   (failed.reason() == api::reason::kApplyOutcomeUnknown &&
                    !failed.message().empty()) == unknown);
    const int64_t horizon_ms =
        claim.execution_not_after_ms() + 1000 * claim.termination_grace_period_seconds();
    fields_.Expect("observeAfter", proof.observe_after_ms() == 0 ||
                                       (unknown && proof.observe_after_ms() == horizon_ms));
    if (!context_.trace.read_result) return;
    fields_.Expect("applyPodCount", proof.apply_pod_count() == 1);
    const auto pods = PodsOf(context_.world, claim.job_uid());
    fields_.Expect("applyPodUIDs",
                   proof.apply_pod_uids_size() == 1 &&
                       std::any_of(pods.begin(), pods.end(), [&](const api::Pod* pod) {
                         return pod->metadata().uid() == proof.apply_pod_uids(0);
                       }));
  }

  void Applied() {
    fields_.CopiedByName(is_.applied(), was_.pending_observation().plan());
    fields_.CopiedByName(is_.applied().plan_ref(), was_.pending_observation().plan());
    IsNow("completedAt", is_.applied().completed_at_ms());
  }

  void Phase() {
    Shows(api::condition::kSuspended, is_.phase() == api::phase::kSuspended);
    if (is_.phase() == api::phase::kInSync) Shows(api::condition::kInSync, true);
    if (is_.phase() == api::phase::kFailed) Shows(api::condition::kReconciliationFailed, true);
    if (is_.phase() != api::phase::kBlocked &&
        IsTrue(was_.conditions(), api::condition::kEngineSupported)) {
      Shows(api::condition::kEngineSupported, true);
    }
  }

  void Retirement() {
    if (!context_.trace.read_result) return;
    const std::optional<api::FramePayload> frame =
        IntactFrame(context_.world, context_.before.claim);
    if (!frame) return;
    const std::string& type = was_.active_operation().type();
    if (type == api::operation::kVerify && is_.source().verified()) Verified(*frame);
    if (frame->has_error() || HadFailedJob(context_)) return;
    if (type == api::operation::kResolve) Resolved(*frame);
    // A reading of another database is discarded.
    const std::string& database = was_.active_operation().target_identity_digest();
    if (!database.empty() && database != frame->target_identity_digest()) return;
    if (type == api::operation::kObserve) Observed(*frame);
    if (type == api::operation::kPlan) Planned(*frame);
  }

  void Resolved(const api::FramePayload& frame) {
    fields_.Copied(is_.source(), frame,
                   "resolved_reference digest=resolved_digest media_type=resolved_media_type "
                   "size=resolved_size");
    fields_.Copied(is_.source(), spec_, "requested_reference=desired.oci_ref");
    IsNow("resolvedAt", is_.source().resolved_at_ms());
    PhaseIs(api::phase::kVerifying);
    Shows(api::condition::kArtifactResolved, true);
    const bool same = was_.source().digest() == frame.resolved_digest() &&
                      was_.source().resolved_reference() == frame.resolved_reference();
    fields_.Copied(is_, same ? was_ : api::PtahSchemaStatus::default_instance(), "plan applied");
  }

  void Verified(const api::FramePayload& frame) {
    fields_.CopiedByName(is_.source(), was_.active_operation());
    fields_.Copied(is_.source(), frame, "artifact_type=observed_artifact_type");
    IsNow("verifiedAt", is_.source().verified_at_ms());
    PhaseIs(api::phase::kObserving);
  }

  void Observed(const api::FramePayload& frame) {
    fields_.CopiedByName(is_.target(), frame);
    fields_.Copied(is_.target(), frame,
                   "identity_digest=target_identity_digest "
                   "drift_findings_truncated=truncation.drift_findings");
    fields_.Copied(is_.target(), was_.active_operation().target(), "engine");
    fields_.Expect("plan", !is_.has_plan());
    IsNow("lastObservedAt", is_.target().last_observed_at_ms());
    Shows(api::condition::kDatabaseReachable, true);
    Shows(api::condition::kDriftDetected, frame.observed_drift());
    if (is_.has_pending_observation()) return PhaseIs(api::phase::kVerifyingConvergence);
    PhaseIs(api::phase::kPlanning);
  }

  // Whether a plan or chunk is being deleted, or has lost its owner and awaits garbage collection.
  bool IsLeftOver(const sim::Entry& entry) const {
    const api::ObjectMeta& meta = api::MetaOf(*entry.object->message);
    const auto is_owner = [&](const sim::Entry& other) {
      const std::string& uid = api::MetaOf(*other.object->message).uid();
      return absl::c_any_of(meta.owner_references(),
                            [&](const auto& owner) { return owner.uid() == uid; });
    };
    return meta.deletion_timestamp_ms() != 0 ||
           absl::c_none_of(context_.trace.start->objects, is_owner);
  }

  // Whether the pass found a plan or chunk that it cannot adopt (report-an-occupied-plan-name).
  bool FoundItsNameOccupied() const {
    const std::string& message =
        ConditionOf(is_.conditions(), api::condition::kReconciliationFailed).message();
    return absl::c_any_of(context_.trace.start->objects, [&](const sim::Entry& entry) {
      const api::Key& key = entry.object->key;
      if (key.kind != api::Kind::kPtahSchemaPlan && key.kind != api::Kind::kPtahSchemaPlanChunk)
        return false;

      // A proof does not report the name.
      return was_.has_pending_observation() ? IsLeftOver(entry)
                                            : absl::StrContains(message, key.name);
    });
  }

  // report-a-refused-plan.
  bool WasRefusedItsPlan() const {
    const std::string& message =
        ConditionOf(is_.conditions(), api::condition::kReconciliationFailed).message();
    return !is_.has_plan() && message.starts_with("the plan cannot be published: ") &&
           !(context_.trace.warnings.empty() && context_.trace.retries.empty());
  }

  void Planned(const api::FramePayload& frame) {
    const bool changes = frame.plan_outcome() == api::plan_outcome::kChanges;
    const api::PendingObservation& proof = was_.pending_observation();
    const bool has_failed =
        changes && was_.has_pending_observation() && !was_.unconfirmed_apply().failure().empty();
    if (WasRefusedItsPlan()) return PhaseIs(api::phase::kFailed);
    if (changes && !has_failed && !is_.has_plan() && FoundItsNameOccupied()) {
      return PhaseIs(was_.has_pending_observation() ? api::phase::kPending : api::phase::kFailed);
    }
    fields_.Pin("lastSuccessfulReconciliation", is_.last_successful_reconciliation_ms(),
                has_failed ? was_.last_successful_reconciliation_ms() : context_.WallMs());
    if (!changes && proof.outcome() == api::proof_outcome::kApplySucceeded) Applied();
    // After a proof with outdated inputs, the readings restart (settle-the-proof).
    if (was_.has_pending_observation() &&
        (!is_.source().verified() ||
         proof.apply_generation() != context_.after.meta->generation())) {
      return PhaseIs(api::phase::kPending);
    }
    Shows(api::condition::kDatabaseReachable, true);
    fields_.Expect("plan", is_.has_plan() == (changes && !has_failed));
    if (!changes) PhaseIs(api::phase::kInSync);
  }

  const CheckContext& context_;
  Fields& fields_;
  const api::PtahSchemaSpec& spec_;
  const api::PtahSchemaStatus& was_;
  const api::PtahSchemaStatus& is_;
};

}  // namespace

void CheckSchemaStatus(const CheckContext& context, Fields& fields) {
  SchemaWrite(context, fields).Check();
}

}  // namespace model::sampled
