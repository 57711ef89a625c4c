#include "lifecycle/migration/deletion.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/lingering_pods.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/refusal.h"
#include "lifecycle/dispatch/unknown_claim.h"
#include "lifecycle/migration/retire.h"
#include "lifecycle/migration/settle.h"
#include "lifecycle/migration/status.h"
#include "lifecycle/migration/unresolved_copy.h"

namespace lifecycle::migration {
namespace {

using api::PassResult;
using StoredJob = api::Stored<api::Job>;

constexpr int64_t kAfterRecordMs = 1'000;

// Returns the Job, or null if it is missing or its UID differs from the recorded one.
const StoredJob* JobOfClaim(const std::optional<StoredJob>& job, const Pass& pass) {
  if (!job) return nullptr;
  const std::string& recorded = pass.claim().job_uid();
  return recorded.empty() || recorded == (*job)->metadata().uid() ? &*job : nullptr;
}

// report-a-lingering-pod. `job` is the claim's, or null where it is gone.
absl::Status ShowLingeringPods(const StoredJob* job, Pass& pass) {
  const api::ActiveOperation& claim = pass.claim();
  const int64_t over_at_ms =
      claim.execution_not_after_ms() + 1000 * claim.termination_grace_period_seconds();
  const std::string& uid = job != nullptr ? (*job)->metadata().uid() : claim.job_uid();
  const std::optional<std::string> message = dispatch::LingeringPodsToShow(
      pass.client(), {pass.metadata().namespace_(), claim.job_name(), uid},
      pass.NowMs() >= over_at_ms, pass.status().conditions());
  if (!message) return absl::OkStatus();
  pass.client().Journal("report-a-lingering-pod");
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  return pass.WriteStatus(
      [&](api::PtahMigrationStatus& next) { ShowLingeringPod(*message, moment, next); });
}

// wait-for-a-deleted-migrations-run: renews the Lease and waits. A failed renewal is only reported,
// because the executor may run even if the Lease is lost.
PassResult WaitForExecutor(const StoredJob* job, Pass& pass) {
  pass.client().Journal("wait-for-a-deleted-migrations-run");
  // The report comes first, because nothing may be stored after a failed renewal.
  const absl::Status shown = ShowLingeringPods(job, pass);
  // A failed Job read must not make an undispatched claim acquire the realm.
  if (job != nullptr || dispatch::MayHaveDispatched(pass.claim())) {
    if (dispatch::StepResult ended = dispatch::TakeRealm(pass, pass.context()))
      dispatch::ReportRefusal(*std::move(ended), pass.key(), pass.client());
  }
  RETURN_IF_ERROR(shown);
  return PassResult::After(pass.timing().supervision_poll_ms);
}

PassResult EndMutatingClaim(Pass& pass) {
  ASSIGN_OR_RETURN(const std::optional<StoredJob> job,
                   dispatch::ReadClaimedJob(pass.client(), pass.metadata(), pass.claim()));
  const StoredJob* own = JobOfClaim(job, pass);
  if (dispatch::DispatchedApplyMayStillWrite(pass.client(), pass.metadata().namespace_(),
                                             pass.claim(), own == nullptr ? nullptr : &**own,
                                             pass.NowMs())) {
    return WaitForExecutor(own, pass);
  }
  if (!dispatch::MayHaveDispatched(pass.claim()) && own == nullptr) {
    pass.client().Journal("drop-a-deleted-migrations-claim");
    return DiscardToPending(pass);
  }
  pass.client().Journal("record-a-deleted-migrations-run");
  pass.client().Journal("unknown-if-deleted");
  RETURN_IF_ERROR(
      RecordEndedRun(own, "the resource was deleted before its run's outcome was recorded", pass));
  return PassResult::After(kAfterRecordMs);
}

// Removing the finalizer would let garbage collection kill the executor in the middle of a file.
// The Lease needs no renewal, because it outlasts the run's deadline.
PassResult WaitForUnresolvedExecutor(Pass& pass) {
  if (!ShowsDelayedDeletion(pass.status())) {
    const Moment moment{pass.NowMs(), pass.metadata().generation()};
    RETURN_IF_ERROR(pass.WriteStatus(
        [&](api::PtahMigrationStatus& next) { ShowDelayedDeletion(moment, next); }));
  }
  return PassResult::After(pass.timing().supervision_poll_ms);
}

// A read-only claim has no Lease to release, and its Job is garbage collected.
PassResult EndClaim(Pass& pass) {
  RETURN_IF_ERROR(dispatch::RefuseUnknownRun(pass, pass.client()));
  if (pass.operation().mutating) return EndMutatingClaim(pass);
  pass.client().Journal("end-a-deleted-migrations-claim");
  return DiscardToPending(pass);
}

}  // namespace

PassResult FinishDeletion(Pass& pass) {
  pass.client().Journal("delete-before-working");
  pass.client().Journal("delete-a-migration");
  // A deletion can take long, and a backup made meanwhile needs the copy (rewrite-the-copy).
  if (pass.status().has_unresolved_run()) {
    if (dispatch::StepResult ended = ReconcileCopy(pass)) return *std::move(ended);
  }
  if (pass.has_claim()) return EndClaim(pass);
  if (!pass.HasFinalizer()) return PassResult::Done();
  if (const auto held = HeldUnresolvedRun(pass)) {
    // An unreadable copy gives no deadline to wait for.
    if (held->ok()) {
      ASSIGN_OR_RETURN(const bool may_write, ExecutorMayWrite(**held, pass));
      if (may_write) return WaitForUnresolvedExecutor(pass);
    }
    pass.client().Journal("announce-the-loss");
    ReportLostRun(*held, "is deleted with the resource", pass);
  }
  pass.client().Journal("finish-deleting-a-migration");
  RETURN_IF_ERROR(pass.RemoveFinalizer());
  return PassResult::Done();
}

}  // namespace lifecycle::migration
