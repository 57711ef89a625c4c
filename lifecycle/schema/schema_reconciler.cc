#include "lifecycle/schema/schema_reconciler.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/dispatch/absent_job.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/dispatch/refusal.h"
#include "lifecycle/dispatch/unknown_claim.h"
#include "lifecycle/schema/active.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/claims.h"
#include "lifecycle/schema/decide.h"
#include "lifecycle/schema/deletion.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/gates.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/pass.h"
#include "lifecycle/schema/plan_object.h"
#include "lifecycle/schema/proof.h"
#include "lifecycle/schema/rotation.h"
#include "lifecycle/schema/suspension.h"
#include "lifecycle/schema/upgrade.h"

namespace lifecycle::schema {
namespace {

PassResult VerifySource(Pass& pass) {
  ASSIGN_OR_RETURN(const std::optional<PolicyIdentity> policy, ReadPolicy(pass));
  if (!policy) {
    const std::string& name = pass.spec().desired().verification_policy_from().name();
    return FailAndKeepClaim(pass, absl::StrCat("the verification policy does not exist: ", name));
  }
  return ClaimVerify(pass, *policy);
}

// claim-by-phase: chooses the next operation from status.phase.
PassResult ContinueByPhase(Pass& pass) {
  pass.client().Journal("claim-by-phase");
  const std::string& phase = pass.status().phase();
  const bool waits =
      phase == api::phase::kBlocked || phase == api::phase::kInSync || phase == api::phase::kFailed;
  if (!waits && !HasSourceOfSpec(pass.schema())) return ClaimResolve(pass);
  if (phase == api::phase::kVerifying) return VerifySource(pass);
  if (phase == api::phase::kObserving || phase == api::phase::kVerifyingConvergence) {
    return ClaimObserve(pass);
  }
  if (phase == api::phase::kPlanning) return ClaimPlan(pass);
  if (phase == api::phase::kReadyToApply || phase == api::phase::kAwaitingApproval) {
    // A valid approval takes priority over a refresh that is due.
    return RefreshDue(pass) && !ApprovalIsRequired(pass) ? ClaimResolve(pass) : DecideOnPlan(pass);
  }
  if (waits && pass.status().next_reconciliation_time_ms() > pass.NowMs()) {
    return WaitForRefresh(pass);
  }
  return ClaimResolve(pass);
}

// drop-a-spare-finalizer: removes a finalizer left behind by an interrupted claim write.
dispatch::StepResult RemoveLoneFinalizer(Pass& pass) {
  if (!pass.HasFinalizer() || pass.proof() != nullptr) return std::nullopt;
  pass.client().Journal("drop-a-spare-finalizer");
  const api::PtahSchemaStatus seen = pass.status();
  absl::Status removed = pass.RemoveFinalizer();
  if (removed.ok()) removed = pass.Reread();
  if (api::IsNotFound(removed)) return PassResult::Done();
  RETURN_IF_ERROR(removed);
  // The earlier steps of this pass have not seen a change that the reads brought in.
  const bool has_changed =
      pass.metadata().deletion_timestamp_ms() != 0 || !api::Equal(seen, pass.status());
  if (has_changed) return PassResult::Now();
  return std::nullopt;
}

// keep-the-finalizer: adds the finalizer again if it was removed during a claim or proof.
dispatch::StepResult RestoreFinalizer(Pass& pass) {
  if (pass.HasFinalizer() || (pass.claim() == nullptr && pass.proof() == nullptr)) {
    return std::nullopt;
  }
  pass.client().Journal("keep-the-finalizer");
  RETURN_IF_ERROR(pass.WriteMetadata(
      [](api::ObjectMeta& next) { next.add_finalizers(api::kSchemaFinalizer); }));
  return std::nullopt;
}

// Checks the preconditions for a new claim: refuse-an-unsupported-engine,
// refuse-an-invalid-exclude, rotate-with-the-plan, notice-a-moved-policy, stay-idle-when-suspended
// and wait-in-a-refused-realm.
dispatch::StepResult PassGates(Pass& pass) {
  if (dispatch::StepResult refused = GateEngine(pass)) return refused;
  if (dispatch::StepResult refused = GateExclusions(pass)) return refused;
  if (!PlanIsInForce(pass)) {
    pass.client().Journal("rotate-with-the-plan");
    return RotateBinding(pass);
  }
  if (dispatch::StepResult refused = GatePolicy(pass)) return refused;
  if (dispatch::StepResult suspended = SuspendIfIdle(pass)) return suspended;
  return GateCensus(pass);
}

// Runs the steps of a pass in priority order. Every read of the schema applies refuse-newer-state.
PassResult RunPass(Pass& pass) {
  RETURN_IF_ERROR(UpgradeStatus(pass));
  if (pass.status().has_pending_lock_release()) {
    pass.client().Journal("release-what-is-owed-first");
    return NowOr(pass.PerformRelease());
  }
  if (pass.metadata().deletion_timestamp_ms() != 0) {
    pass.client().Journal("delete-before-working");
    return WorkOnDeletion(pass);
  }
  if (dispatch::StepResult ended = RestoreFinalizer(pass)) return *std::move(ended);
  if (pass.claim() != nullptr) {
    RETURN_IF_ERROR(dispatch::RefuseUnknownRun(ClaimWork(pass), pass.client()));
  }
  if (dispatch::StepResult ended = ReconcileBinding(pass)) {
    pass.client().Journal("follow-the-binding");
    return *std::move(ended);
  }
  if (pass.claim() != nullptr) {
    pass.client().Journal("continue-the-claim");
    return WorkOnClaim(pass);
  }
  if (dispatch::StepResult ended = RemoveLoneFinalizer(pass)) return *std::move(ended);
  if (pass.proof() != nullptr) {
    pass.client().Journal("prove-before-ordinary-work");
    return WorkOnProof(pass);
  }
  if (dispatch::StepResult refused = PassGates(pass)) return *std::move(refused);
  if (pass.status().observed_generation() != pass.metadata().generation()) {
    pass.client().Journal("resolve-a-new-generation");
    return ClaimResolve(pass);
  }
  return ContinueByPhase(pass);
}

}  // namespace

PassResult Reconcile(const dispatch::Context& context, const api::Input& input) {
  context.client.Journal("read-the-resource");
  absl::StatusOr<api::Stored<api::PtahSchema>> schema =
      context.client.Get<api::PtahSchema>(input.resource.namespace_, input.resource.name);
  if (!schema.ok()) {
    return api::IsNotFound(schema.status()) ? PassResult::Done()
                                            : PassResult::Error(schema.status());
  }
  context.client.Journal("fence-first");
  context.client.Journal("refuse-newer-state");
  const absl::Status supported = dispatch::FencePass(**schema, context);
  if (!supported.ok()) {
    return dispatch::ReportRefusal(PassResult::Error(supported), input.resource, context.client);
  }
  Pass pass(context, *std::move(schema));
  dispatch::ForgetOtherClaims(pass.metadata(), pass.status().active_operation().id(),
                              context.memory);
  return pass.End(RunPass(pass));
}

}  // namespace lifecycle::schema
