#include "model/checks/sampled/setbacks.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "model/catalog/objects.h"
#include "model/checks/queries.h"
#include "model/checks/sampled/content.h"
#include "model/passes/check_context.h"

namespace model::sampled {
namespace {

// drop-a-spare-finalizer, release-what-is-owed-first, read-again-at-the-interval.
void CheckPromptness(const PassContext& pass, Fields& setbacks) {
  const ResourceView& now = pass.now;
  setbacks.Expect("leaves a release pending",
                  now.release == nullptr || pass.start.release == nullptr);
  if (now.release != nullptr)
    setbacks.Pin("a staged release", "left to a later pass", "made by the same pass");
  if (now.claim != nullptr || now.proof != nullptr || IsDeleting(now)) return;
  const bool waits = pass.start.claim == nullptr && pass.result.requeue_after_ms != 0;
  const bool retired = now.schema != nullptr && pass.start.claim != nullptr;
  // An unresolved run keeps the finalizer until the pass after the one that settles it.
  if (pass.start.unresolved != nullptr ||
      now.meta->annotations().contains(api::annotation::kUnresolvedRun))
    return;
  if (HasOperatorFinalizer(now) && (waits || retired))
    setbacks.Pin("a spare finalizer", "left to a later pass", "removed at once");
  const bool due = NextTimeOf(now) != 0 && NextTimeOf(now) <= pass.WallMs();
  setbacks.Expect("skips a refresh that is due", !waits || !due || IsSuspended(now));
}

void CheckEarlyRefresh(const PassContext& pass, Fields& setbacks) {
  if (!pass.trace.writes.Has(Write::kClaimWritten) ||
      pass.trace.writes.Has(Write::kRunAcknowledged) || pass.now.claim == nullptr ||
      pass.now.claim->type() != api::operation::kResolve)
    return;
  const std::string& phase = *pass.start.phase;
  if (phase == api::phase::kPending || phase == api::phase::kSuspended) return;
  setbacks.Expect("refreshes before it is due", NextTimeOf(pass.start) <= pass.WallMs());
}

// Whether the pass meets a log that it cannot read. If a lasting failure is the cause, the search
// has counted no fault for it.
bool HasUnreadableLog(const PassContext& pass) {
  return pass.start.claim != nullptr &&
         ResultOf(pass.begin(), pass.start.claim->job_uid()).state == Result::State::kUnreadable;
}

void CheckFaultFree(const PassContext& pass, const PassRecord& record, Fields& setbacks) {
  const WriteSet writes = pass.trace.writes;
  for (const SentWrite& write : record.writes) {
    setbacks.Expect("sends a request that is rejected",
                    !write.refused || api::IsAlreadyExists(write.response.status));
  }
  setbacks.Expect("returns an error", pass.result.status.ok());
  // A slow Job can miss its deadline without a fault.
  const api::ActiveOperation* claim = pass.start.claim;
  if (claim != nullptr &&
      (IsLateApply(*claim, pass.WallMs()) ||
       pass.WallMs() >= claim->started_at_ms() + WindowMs(pass.start, pass.timing())))
    return;
  for (const std::string& warning : pass.trace.warnings)
    setbacks.Pin("the Warnings of a run without faults", warning, "");
  setbacks.Expect("retries a reading", !writes.Has(Write::kReadingRetried));
  const std::optional<api::FramePayload> frame = IntactFrame(pass.begin(), pass.start.claim);
  const bool gives_up =
      writes.Has(Write::kClaimDiscarded) && *pass.now.phase == api::phase::kFailed;
  setbacks.Expect("gives up a reading that has succeeded",
                  !gives_up || !frame || frame->has_error());
  setbacks.Expect("drops its snapshot", !writes.Has(Write::kSnapshotDropped));
  const bool outdated = !BindingOf(pass.start).epoch().empty() &&
                        !SameComponents(BindingOf(pass.start), *pass.process().configuration);
  if (outdated) return;
  setbacks.Expect("rotates its binding", !writes.Has(Write::kSchemaBindingRotated));
  const bool undispatched = pass.start.claim == nullptr ||
                            (IsApply(*pass.start.claim) && !MayHaveDispatched(*pass.start.claim));
  setbacks.Expect("drops its plan",
                  !undispatched || PlanUidOf(pass.start).empty() || !PlanUidOf(pass.now).empty());
}

}  // namespace

Fields SetbacksOf(const PassRecord& record, bool fault_free) {
  const PassTrace& trace = record.trace;
  const PassContext pass = ContextOfPass(record);
  if (pass.now.key == nullptr || StartsNewer(trace)) return {};
  Fields setbacks;
  if (pass.result.status.ok()) CheckPromptness(pass, setbacks);
  // Helpful edits are not faults, but they restart the readings.
  const int64_t observed = ObservedGenerationOf(pass.start);
  if ((observed != 0 && observed != pass.start.meta->generation()) || IsUnknownType(pass.start))
    return setbacks;
  if (observed != 0) CheckEarlyRefresh(pass, setbacks);
  // A user who ends a proof causes a Warning and the loss of the plan.
  if (fault_free && !HasUnreadableLog(pass) && !trace.writes.Has(Write::kProofWaived))
    CheckFaultFree(pass, record, setbacks);
  return setbacks;
}

}  // namespace model::sampled
