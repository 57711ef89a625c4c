#include "lifecycle/migration/reconciler.h"

#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/dispatch/absent_job.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/dispatch/refusal.h"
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

// refuse-newer-state: nothing is touched before state a newer manager wrote is refused.
StepResult Fence(Pass& pass) {
  pass.client().Journal("fence-first");
  const absl::Status supported = dispatch::FencePass(pass.resource(), pass.context());
  if (supported.ok()) return std::nullopt;
  pass.client().Journal("refuse-newer-state");
  return PassResult::Error(supported);
}

// release-what-is-owed-first: a realm owed back is handed back before anything else, also for a
// deleting resource.
StepResult PerformOwedRelease(Pass& pass) {
  if (!pass.status().has_pending_lock_release()) return std::nullopt;
  pass.client().Journal("release-what-is-owed-first");
  RETURN_IF_ERROR(pass.PerformRelease());
  return PassResult::Now();
}

// drop-a-spare-finalizer, finalizer-removed: a finalizer that no record needs any more. An
// unresolved run still needs it: without one, a deletion would take the record away before anybody
// could announce it (announce-the-loss). The resource is read again, so that what follows is
// decided, and fenced, by what stands now.
StepResult RemoveFinalizer(Pass& pass) {
  if (!pass.HasFinalizer() || pass.status().has_unresolved_run()) return std::nullopt;
  pass.client().Journal("drop-a-spare-finalizer");
  RETURN_IF_ERROR(pass.RemoveFinalizer());
  const absl::Status read = pass.ReadAgain();
  if (!read.ok()) return api::IsNotFound(read) ? PassResult::Done() : PassResult::Error(read);
  return Fence(pass);
}

// keep-the-finalizer: somebody took it off what still needs it.
StepResult RestoreFinalizer(Pass& pass) {
  // A record that is about to be restored needs it too: nobody else would announce its loss.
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
  if (StepResult ended = Fence(pass)) return *std::move(ended);  // refuse-newer-state
  if (StepResult ended = PerformOwedRelease(pass))
    return *std::move(ended);  // release-what-is-owed-first
  if (pass.metadata().deletion_timestamp_ms() != 0)
    return FinishDeletion(pass);                                            // delete-before-working
  if (StepResult ended = RestoreFinalizer(pass)) return *std::move(ended);  // keep-the-finalizer
  if (StepResult ended = ReconcileCopy(pass)) return *std::move(ended);     // check-the-copy-first
  if (StepResult ended = ReconcileBinding(pass)) return *std::move(ended);  // follow-the-binding
  if (pass.has_claim()) return WorkOnClaim(pass);                           // continue-the-claim
  if (StepResult ended = RemoveFinalizer(pass)) return *std::move(ended);  // drop-a-spare-finalizer
  if (!pass.spec().suspend()) {  // read-acknowledgments-early
    if (StepResult ended = ProcessAcknowledgments(pass)) return *std::move(ended);
  }
  if (StepResult ended = GateEngine(pass))
    return *std::move(ended);  // refuse-an-unsupported-engine
  if (StepResult ended = GateSuspension(pass))
    return *std::move(ended);                                         // stay-idle-when-suspended
  if (StepResult ended = GateCensus(pass)) return *std::move(ended);  // wait-in-a-refused-realm
  return ChooseClaim(pass);  // resolve-a-new-generation, claim-by-phase
}

}  // namespace

PassResult MigrationReconciler::Reconcile(const std::string& namespace_, const std::string& name) {
  context_.client.Journal("read-the-resource");
  auto resource = context_.client.Get<api::PtahMigration>(namespace_, name);
  if (!resource.ok()) {
    return api::IsNotFound(resource.status()) ? PassResult::Done()
                                              : PassResult::Error(resource.status());
  }
  Pass pass(context_, *std::move(resource));
  dispatch::ForgetOtherClaims(pass.metadata(), pass.claim().id(), context_.memory);
  return dispatch::ReportRefusal(InOrder(pass), pass.key(), context_.client);
}

}  // namespace lifecycle::migration
