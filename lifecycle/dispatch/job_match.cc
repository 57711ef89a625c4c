#include "lifecycle/dispatch/job_match.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/job_claim.h"

namespace lifecycle::dispatch {
namespace {

rules::PlanIdentity PlanOf(const api::PlanRecord& plan) {
  return {.name = plan.name(),
          .uid = plan.uid(),
          .fingerprint = plan.fingerprint(),
          .content_digest = plan.content_digest(),
          .epoch = plan.execution_binding_id(),
          .controller_state_version = plan.controller_state_version(),
          .ptah_version = plan.ptah_version()};
}

absl::Status MismatchStatus(const std::optional<rules::Mismatch>& mismatch) {
  if (!mismatch) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the Job does not match the claim: ", mismatch->why));
}

rules::ClaimIdentity IdentityOf(rules::Family family, const api::ObjectMeta& owner,
                                const api::ActiveOperation& claim) {
  return {.family = family,
          .owner_namespace = owner.namespace_(),
          .owner_name = owner.name(),
          .owner_uid = owner.uid(),
          .operation_type = claim.type(),
          .operation_id = claim.id(),
          .job_name = claim.job_name(),
          .recorded_uid = claim.job_uid(),
          .epoch = claim.execution_binding_id(),
          .input_fingerprint = claim.input_fingerprint(),
          .snapshot = claim.has_admission_snapshot() ? &claim.admission_snapshot() : nullptr,
          .started_at_ms = claim.started_at_ms()};
}

absl::Status MatchClaim(const rules::JobMatchPolicy& holding, const ClaimContext& context,
                        const api::Job& job, const api::Job* built) {
  const std::optional<rules::PlanIdentity> plan =
      context.plan == nullptr ? std::nullopt : std::make_optional(PlanOf(*context.plan));
  rules::ClaimIdentity identity = IdentityOf(context.family, context.owner, context.claim);
  if (plan) identity.plan = &*plan;
  return MismatchStatus(rules::Match({.claim = identity,
                                      .job = job,
                                      .mode = holding.mode,
                                      .built = built,
                                      .binding = holding.in_force ? &context.binding : nullptr}));
}

// Passes no binding to Match, because a retired Job does not belong to the current one.
absl::Status MatchRetired(rules::JobMatchCaller caller, const rules::ClaimIdentity& identity,
                          const api::Job& live) {
  const rules::JobMatchPolicy holding = rules::MatchPolicyOf(caller);
  STOPGAP_CHECK(holding.held_to_record && !holding.in_force,
                "this caller cannot match retired Jobs");
  return MismatchStatus(rules::Match({.claim = identity, .job = live, .mode = holding.mode}));
}

// Checks the Job against the retirement record, which Match does not see.
absl::Status HoldToRecord(const api::PendingBindingRetirement& record, absl::string_view operation,
                          absl::string_view name, absl::string_view epoch, const api::Job& job) {
  const bool named = record.has_job() && record.job().operation() == operation &&
                     record.job().name() == name && record.retired_epoch() == epoch;
  if (!named) return absl::FailedPreconditionError("no retirement record names the Job");
  if (!record.job().uid().empty() && record.job().uid() != job.metadata().uid()) {
    return absl::FailedPreconditionError("the retirement record names another Job");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status MatchRebuiltJob(rules::JobMatchCaller caller, const ClaimContext& context,
                             const api::Job& job, absl::StatusOr<api::Job> built) {
  const rules::JobMatchPolicy holding = rules::MatchPolicyOf(caller);
  STOPGAP_CHECK(rules::MatchesRebuiltJob(caller), "this caller must use MatchJobEnvelope");
  if (holding.succeeded && !EndOf(job).succeeded) {
    return absl::FailedPreconditionError("the Job has not succeeded");
  }
  RETURN_IF_ERROR(built.status());
  if (holding.takes_manager_identity) TakeManagerIdentity(job.spec().template_(), *built);
  return MatchClaim(holding, context, job, &*built);
}

absl::Status MatchJobEnvelope(rules::JobMatchCaller caller, const ClaimContext& context,
                              const api::Job& job) {
  const rules::JobMatchPolicy holding = rules::MatchPolicyOf(caller);
  STOPGAP_CHECK(!rules::MatchesRebuiltJob(caller), "this caller must use MatchRebuiltJob");
  return MatchClaim(holding, context, job, nullptr);
}

absl::Status MatchRetiredReading(rules::JobMatchCaller caller, const api::PtahSchema& schema,
                                 const api::Job& live) {
  const api::ActiveOperation& claim = schema.status().active_operation();
  if (!rules::SchemaOperation(claim.type()).read_only) {
    return absl::FailedPreconditionError("there is no read-only claim from a retired epoch");
  }
  RETURN_IF_ERROR(HoldToRecord(api::RetirementOf(schema.status()), claim.type(), claim.job_name(),
                               claim.execution_binding_id(), live));
  const rules::ClaimIdentity identity =
      IdentityOf(rules::Family::kSchema, schema.metadata(), claim);
  return MatchRetired(caller, identity, live);
}

absl::Status MatchRetiredApply(rules::JobMatchCaller caller, const api::PtahSchema& schema,
                               const api::Job& live) {
  const api::PendingObservation& proof = schema.status().pending_observation();
  if (schema.status().has_active_operation() ||
      proof.outcome() != api::proof_outcome::kOutcomeUnknown) {
    return absl::FailedPreconditionError("no Apply from a retired epoch has an unknown outcome");
  }
  RETURN_IF_ERROR(HoldToRecord(api::RetirementOf(schema.status()), api::operation::kApply,
                               proof.apply_job_name(), proof.plan().execution_binding_id(), live));
  const rules::PlanIdentity plan = PlanOf(proof.plan());
  const rules::ClaimIdentity identity = {
      .family = rules::Family::kSchema,
      .owner_namespace = schema.metadata().namespace_(),
      .owner_name = schema.metadata().name(),
      .owner_uid = schema.metadata().uid(),
      .operation_type = api::operation::kApply,
      .operation_id = proof.apply_operation_id(),
      .job_name = proof.apply_job_name(),
      .recorded_uid = proof.apply_job_uid(),
      .epoch = proof.plan().execution_binding_id(),
      .snapshot = proof.has_admission_snapshot() ? &proof.admission_snapshot() : nullptr,
      .plan = &plan};
  return MatchRetired(caller, identity, live);
}

}  // namespace lifecycle::dispatch
