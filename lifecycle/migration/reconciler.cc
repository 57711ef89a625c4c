#include "lifecycle/migration/reconciler.h"

#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/dispatch/absent_job.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/dispatch/unknown_claim.h"
#include "lifecycle/migration/acknowledgment.h"
#include "lifecycle/migration/active.h"
#include "lifecycle/migration/decide.h"
#include "lifecycle/migration/deletion.h"
#include "lifecycle/migration/gates.h"
#include "lifecycle/migration/pass.h"
#include "lifecycle/migration/rotation.h"
#include "lifecycle/migration/unresolved_copy.h"

namespace lifecycle::migration {
namespace {

using api::PassResult;
using dispatch::StepResult;

// refuse-newer-state: ends the pass if a newer manager wrote the resource.
StepResult Fence(Pass& pass) {
  pass.client().Journal("fence-first");
  const absl::Status supported = dispatch::FencePass(pass.resource(), pass.context());
  if (supported.ok()) return std::nullopt;
  pass.client().Journal("refuse-newer-state");
  return PassResult::Error(supported);
}

// release-what-is-owed-first: a pending release precedes all other work, including deletion.
StepResult PerformOwedRelease(Pass& pass) {
  if (!pass.status().has_pending_lock_release()) return std::nullopt;
  pass.client().Journal("release-what-is-owed-first");
  RETURN_IF_ERROR(pass.PerformRelease());
  return PassResult::Now();
}

// drop-a-spare-finalizer, finalizer-removed. An unresolved run keeps the finalizer, so that a
// deletion can report its loss (announce-the-loss). After the removal, the resource is re-read and
// its version checked again.
StepResult RemoveFinalizer(Pass& pass) {
  if (!pass.HasFinalizer() || pass.status().has_unresolved_run()) return std::nullopt;
  pass.client().Journal("drop-a-spare-finalizer");
  RETURN_IF_ERROR(pass.RemoveFinalizer());
  const api::PtahMigration written = pass.resource();
  const absl::Status read = pass.ReadAgain();
  if (!read.ok()) return api::IsNotFound(read) ? PassResult::Done() : PassResult::Error(read);
  if (StepResult ended = Fence(pass)) return ended;
  // The earlier steps of this pass have not seen a change that the read brought in.
  if (!api::Equal(written, pass.resource())) return PassResult::Now();
  return std::nullopt;
}

// keep-the-finalizer: adds the finalizer again if it was removed while still needed.
StepResult RestoreFinalizer(Pass& pass) {
  // A run that exists only in the annotation also needs it, so that its loss can be reported.
  if (pass.HasFinalizer() || (!pass.has_claim() && !HeldUnresolvedRun(pass))) return std::nullopt;
  pass.client().Journal("keep-the-finalizer");
  RETURN_IF_ERROR(pass.AddFinalizer());
  return std::nullopt;
}

PassResult WorkOnClaim(Pass& pass) {
  pass.client().Journal("continue-the-claim");
  return ReconcileActive(pass);
}

PassResult InOrder(Pass& pass) {
  if (StepResult ended = Fence(pass)) return *std::move(ended);
  if (StepResult ended = PerformOwedRelease(pass)) return *std::move(ended);
  if (pass.metadata().deletion_timestamp_ms() != 0) return FinishDeletion(pass);
  if (StepResult ended = RestoreFinalizer(pass)) return *std::move(ended);
  if (StepResult ended = ReconcileCopy(pass)) return *std::move(ended);
  if (pass.has_claim()) RETURN_IF_ERROR(dispatch::RefuseUnknownRun(pass, pass.client()));
  if (StepResult ended = ReconcileBinding(pass)) return *std::move(ended);
  if (pass.has_claim()) return WorkOnClaim(pass);
  if (StepResult ended = RemoveFinalizer(pass)) return *std::move(ended);
  if (!pass.spec().suspend()) {
    if (StepResult ended = ProcessAcknowledgments(pass)) return *std::move(ended);
  }
  if (StepResult ended = GateEngine(pass)) return *std::move(ended);
  if (StepResult ended = GateSuspension(pass)) return *std::move(ended);
  if (StepResult ended = GateCensus(pass)) return *std::move(ended);
  return ChooseClaim(pass);
}

}  // namespace

PassResult Reconcile(const dispatch::Context& context, const api::Input& input) {
  context.client.Journal("read-the-resource");
  auto resource =
      context.client.Get<api::PtahMigration>(input.resource.namespace_, input.resource.name);
  if (!resource.ok()) {
    return api::IsNotFound(resource.status()) ? PassResult::Done()
                                              : PassResult::Error(resource.status());
  }
  Pass pass(context, *std::move(resource));
  dispatch::ForgetOtherClaims(pass.metadata(), pass.claim().id(), context.memory);
  return pass.End(InOrder(pass));
}

}  // namespace lifecycle::migration
