#include "lifecycle/migration/claiming.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/migration/inputs.h"
#include "lifecycle/migration/status.h"

namespace lifecycle::migration {
namespace {

using api::ActiveOperation;
using api::PassResult;

ActiveOperation NewClaim(const char* type, const std::optional<VerificationPolicy>& policy,
                         Pass& pass) {
  pass.client().Journal("fingerprint-the-inputs");
  pass.client().Journal("name-the-claim");
  const std::string fingerprint = InputFingerprint(type, policy, pass);
  return dispatch::MakeClaim(pass.client(), {.family = rules::Family::kMigration,
                                             .resource = pass.metadata(),
                                             .type = type,
                                             .epoch = pass.binding().epoch(),
                                             .input_fingerprint = fingerprint,
                                             .started_at_ms = pass.NowMs()});
}

void BindTarget(Pass& pass, ActiveOperation& claim) {
  claim.mutable_target()->set_engine(pass.spec().target().engine());
  *claim.mutable_target()->mutable_url_from() = pass.spec().target().url_from();
  claim.mutable_target()->set_proxy_keeps_sessions(pass.spec().target().proxy_keeps_sessions());
  *claim.mutable_source() = pass.status().artifact();
}

// write-the-claim.
PassResult Write(ActiveOperation claim, Pass& pass) {
  pass.client().Journal("write-the-claim");
  if (pass.has_claim()) {
    pass.client().Journal("keep-one-claim");
    return PassResult::Now();
  }
  if (!pass.HasFinalizer()) {
    RETURN_IF_ERROR(pass.AddFinalizer());
  }
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  const char* phase = rules::MigrationOperation(claim.type()).phase;
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    *status.mutable_active_operation() = std::move(claim);
    ShowObservedGeneration(moment, status);
    status.clear_next_reconciliation_time_ms();
    ShowProgress(phase, moment, status);
  }));
  return PassResult::Now();
}

// block-while-unresolved. Deliberately redundant with the History verdict and
// decide-on-a-migration-plan.
PassResult RefuseUnresolved(Pass& pass) {
  pass.client().Journal("block-while-unresolved");
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    ShowUnresolved("a run is still unresolved", moment, status);
    status.set_next_reconciliation_time_ms(moment.now_ms + pass.IntervalMs());
  }));
  return PassResult::After(pass.IntervalMs());
}

// failure-shown without a claim: the policy to verify against cannot be read.
PassResult FailUnreadablePolicy(Pass& pass) {
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahMigrationStatus& status) {
    status.set_observed_generation(moment.generation);
    const std::string& name = pass.spec().artifact().verification_policy_from().name();
    ShowFailed(absl::StrCat("the verification policy cannot be read: ", name),
               moment.now_ms + pass.FailureRetryMs(), moment, status);
  }));
  return PassResult::After(pass.FailureRetryMs());
}

}  // namespace

PassResult ClaimResolve(Pass& pass) {
  return Write(NewClaim(api::operation::kResolve, std::nullopt, pass), pass);
}

PassResult ClaimVerify(Pass& pass) {
  if (!pass.status().has_artifact()) return ClaimResolve(pass);
  ASSIGN_OR_RETURN(std::optional<VerificationPolicy> policy, ReadVerificationPolicy(pass));
  if (!policy) return FailUnreadablePolicy(pass);
  ActiveOperation claim = NewClaim(api::operation::kVerify, policy, pass);
  *claim.mutable_source() = pass.status().artifact();
  claim.set_verification_policy_uid(policy->uid);
  claim.set_verification_policy_digest(policy->digest);
  return Write(std::move(claim), pass);
}

PassResult ClaimHistory(Pass& pass) {
  if (!pass.status().has_artifact()) return ClaimResolve(pass);
  pass.client().Journal("read-history-without-the-realm");  // Read-only, so no Lease is needed.
  ActiveOperation claim = NewClaim(api::operation::kHistory, std::nullopt, pass);
  BindTarget(pass, claim);
  claim.set_coordination_digest(CoordinationDigestOf(pass));
  return Write(std::move(claim), pass);
}

PassResult ClaimApply(const api::PtahMigrationPlan& plan,
                      const api::PtahMigrationApproval* approval, Pass& pass) {
  if (pass.status().has_unresolved_run()) return RefuseUnresolved(pass);
  ActiveOperation claim = NewClaim(api::operation::kApply, std::nullopt, pass);
  BindTarget(pass, claim);
  claim.set_coordination_digest(plan.spec().coordination_digest());
  claim.set_target_identity_digest(plan.spec().target_identity_digest());
  claim.mutable_plan_ref()->set_name(plan.metadata().name());
  claim.mutable_plan_ref()->set_uid(plan.metadata().uid());
  if (approval != nullptr) {
    claim.mutable_approval_ref()->set_name(approval->metadata().name());
    claim.mutable_approval_ref()->set_uid(approval->metadata().uid());
  }
  pass.client().Journal("set-the-apply-deadlines");
  const int64_t window_ms = pass.ApplyWindowMs();
  dispatch::SetApplyDeadlines(pass.policy(), window_ms, pass.timing().termination_grace_seconds,
                              claim);
  pass.client().Journal("expect-an-epoch");
  dispatch::ExpectLease(
      (window_ms + pass.timing().migration_job_grace_ms + pass.timing().lease_grace_ms) / 1000,
      claim);
  return Write(std::move(claim), pass);
}

}  // namespace lifecycle::migration
