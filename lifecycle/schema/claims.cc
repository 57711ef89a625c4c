#include "lifecycle/schema/claims.h"

#include <string>
#include <utility>

#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/dispatch/conditions.h"

namespace lifecycle::schema {
namespace {

using api::ActiveOperation;

int64_t LeaseSeconds(const Pass& pass) {
  return (pass.WindowMs() + pass.timing().lease_grace_ms) / 1000;
}

// name-the-claim: returns a claim with its ID, Job name and start time set.
ActiveOperation NewClaim(Pass& pass, const char* type, const PolicyIdentity& policy = {}) {
  pass.client().Journal("fingerprint-the-inputs");
  pass.client().Journal("name-the-claim");
  const std::string fingerprint = InputFingerprint(pass.schema(), type, policy);
  return dispatch::MakeClaim(pass.client(), {.family = rules::Family::kSchema,
                                             .resource = pass.metadata(),
                                             .type = type,
                                             .epoch = pass.status().execution_binding().epoch(),
                                             .input_fingerprint = fingerprint,
                                             .started_at_ms = pass.NowMs()});
}

// Copies the target, artifact and observation settings from the current spec.
void BindReading(const Pass& pass, ActiveOperation& claim) {
  const api::PtahSchemaSpec& spec = pass.spec();
  claim.set_coordination_digest(CoordinationDigest(pass.schema()));
  *claim.mutable_target() = TargetOf(pass.schema());
  *claim.mutable_source() = SourceAccess(pass.schema());
  *claim.mutable_observation_exclude() = spec.policy().exclude();
  claim.set_observation_severity(spec.policy().drift_severity());
  claim.set_observation_connect_timeout_seconds(spec.execution().connect_timeout_seconds());
  claim.set_observation_lock_timeout_seconds(spec.policy().lock_timeout_seconds());
}

void BindPlanning(const Pass& pass, ActiveOperation& claim) {
  BindReading(pass, claim);
  *claim.mutable_observation_protected_tables() = pass.spec().policy().protected_tables();
  if (pass.spec().has_dev()) *claim.mutable_observation_dev() = pass.spec().dev();
}

// Returns the host and port of an OCI reference, such as "oci://registry.example/app:v1".
absl::string_view RegistryOf(absl::string_view reference) {
  absl::ConsumePrefix(&reference, "oci://");
  return reference.substr(0, reference.find('/'));
}

// prove-through-the-current-secret: copies the settings that only decide how a reading connects.
// The reading still counts only if it reports the Apply's database.
void ConnectAsSpecified(const Pass& pass, ActiveOperation& claim) {
  const api::PtahSchemaSpec& spec = pass.spec();
  *claim.mutable_target()->mutable_url_from() = spec.target().url_from();
  claim.mutable_target()->set_proxy_keeps_sessions(spec.target().proxy_keeps_sessions());
  // The credentials for one registry must not be sent to another.
  if (RegistryOf(spec.desired().oci_ref()) == RegistryOf(claim.source().resolved_reference())) {
    api::OciAccess source = SourceAccess(pass.schema());
    source.set_resolved_reference(claim.source().resolved_reference());
    source.set_digest(claim.source().digest());
    *claim.mutable_source() = std::move(source);
  }
  claim.clear_observation_dev();
  if (spec.has_dev()) *claim.mutable_observation_dev() = spec.dev();
  claim.set_observation_connect_timeout_seconds(spec.execution().connect_timeout_seconds());
  claim.set_observation_lock_timeout_seconds(spec.policy().lock_timeout_seconds());
}

// Copies the settings from the pending observation, which spec edits do not affect.
void BindProof(const api::PendingObservation& proof, ActiveOperation& claim) {
  claim.set_coordination_digest(proof.coordination_digest());
  claim.set_target_identity_digest(proof.plan().target_identity_digest());
  *claim.mutable_target() = proof.target();
  *claim.mutable_source() = proof.source();
  *claim.mutable_observation_exclude() = proof.exclude();
  *claim.mutable_observation_protected_tables() = proof.protected_tables();
  claim.set_observation_severity(proof.drift_severity());
  claim.clear_observation_dev();
  if (proof.has_dev()) *claim.mutable_observation_dev() = proof.dev();
  claim.set_observation_connect_timeout_seconds(proof.connect_timeout_seconds());
  claim.set_observation_lock_timeout_seconds(proof.lock_timeout_seconds());
  claim.set_lease_duration_seconds(proof.lease_duration_seconds());
  claim.set_lease_epoch(proof.lease_epoch());
}

void SetConditionsOfClaim(Pass& pass, const ActiveOperation& claim, api::PtahSchemaStatus& next) {
  // refuse-an-unsupported-engine: set EngineSupported with the claim, to save a write.
  if (pass.proof() == nullptr &&
      !dispatch::IsTrue(next.conditions(), api::condition::kEngineSupported)) {
    pass.SetCondition(api::condition::kEngineSupported, true, "Supported", "", next);
  }
  if (claim.type() != api::operation::kApply) return;
  constexpr char kReason[] = "ApplyClaimed";
  pass.SetCondition(api::condition::kApplying, true, kReason, "", next);
  pass.SetCondition(api::condition::kApprovalRequired, false, kReason, "", next);
}

// write-the-claim: adds the finalizer first, so a deletion between the writes cannot lose a claim.
PassResult WriteClaim(Pass& pass, ActiveOperation claim) {
  if (pass.claim() != nullptr) {
    pass.client().Journal("keep-one-claim");
    return PassResult::Now();
  }
  if (!pass.HasFinalizer()) {
    RETURN_IF_ERROR(pass.WriteMetadata(
        [](api::ObjectMeta& next) { next.add_finalizers(api::kSchemaFinalizer); }));
  }
  const bool proving = pass.proof() != nullptr;
  const int64_t generation =
      proving ? pass.proof()->apply_generation() : pass.metadata().generation();
  return NowOr(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    next.set_observed_generation(generation);
    next.set_phase(rules::ClaimPhase(rules::SchemaOperation(claim.type()), proving));
    next.clear_next_reconciliation_time_ms();
    next.set_last_attempt_time_ms(claim.started_at_ms());
    SetConditionsOfClaim(pass, claim, next);
    *next.mutable_active_operation() = std::move(claim);
  }));
}

}  // namespace

PassResult ClaimResolve(Pass& pass) {
  pass.client().Journal("write-the-claim");
  return WriteClaim(pass, NewClaim(pass, api::operation::kResolve));
}

PassResult ClaimVerify(Pass& pass, const PolicyIdentity& policy) {
  pass.client().Journal("write-the-claim");
  ActiveOperation claim = NewClaim(pass, api::operation::kVerify, policy);
  *claim.mutable_source() = SourceAccess(pass.schema());
  claim.set_verification_policy_uid(policy.uid);
  claim.set_verification_policy_digest(policy.digest);
  return WriteClaim(pass, std::move(claim));
}

PassResult ClaimObserve(Pass& pass) {
  pass.client().Journal("write-the-claim");
  ActiveOperation claim = NewClaim(pass, api::operation::kObserve);
  BindReading(pass, claim);
  return WriteClaim(pass, std::move(claim));
}

PassResult ClaimPlan(Pass& pass) {
  pass.client().Journal("write-the-claim");
  ActiveOperation claim = NewClaim(pass, api::operation::kPlan);
  BindPlanning(pass, claim);
  claim.set_target_identity_digest(pass.status().target().identity_digest());
  pass.client().Journal("expect-an-epoch");
  dispatch::ExpectLease(LeaseSeconds(pass), claim);
  return WriteClaim(pass, std::move(claim));
}

PassResult ClaimApply(Pass& pass) {
  pass.client().Journal("set-the-apply-deadlines");
  ActiveOperation claim = NewClaim(pass, api::operation::kApply);
  BindPlanning(pass, claim);
  claim.set_coordination_digest(pass.plan()->coordination_digest());
  claim.set_target_identity_digest(pass.plan()->target_identity_digest());
  dispatch::SetApplyDeadlines(pass.context().design.policy, pass.WindowMs(),
                              pass.timing().termination_grace_seconds, claim);
  pass.client().Journal("expect-an-epoch");
  dispatch::ExpectLease(LeaseSeconds(pass), claim);
  return WriteClaim(pass, std::move(claim));
}

PassResult ClaimProof(Pass& pass) {
  pass.client().Journal("claim-the-proof");
  const bool plan = pass.proof()->plan_required();
  ActiveOperation claim = NewClaim(pass, plan ? api::operation::kPlan : api::operation::kObserve);
  BindProof(*pass.proof(), claim);
  if (pass.proof()->connects_as_specified()) {
    pass.client().Journal("prove-through-the-current-secret");
    ConnectAsSpecified(pass, claim);
  }
  return WriteClaim(pass, std::move(claim));
}

void TryTheOtherConnection(const Pass& pass, api::PendingObservation& next) {
  ActiveOperation as_applied = *pass.claim();
  BindProof(*pass.proof(), as_applied);
  next.set_connects_as_specified(api::Equal(as_applied, *pass.claim()));
}

}  // namespace lifecycle::schema
