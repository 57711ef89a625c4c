#include "model/samples/setbacks.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "model/passes/check_context.h"
#include "model/passes/objects.h"
#include "model/properties/checks.h"
#include "model/samples/content.h"

namespace model::samples {
namespace {

// drop-a-spare-finalizer, release-what-is-owed-first, read-again-at-the-interval.
void CheckPromptness(const PassContext& pass, Fields& setbacks) {
  const ResourceView& now = pass.now;
  setbacks.Expect("leaves a release pending", now.release == nullptr);
  if (now.claim != nullptr || now.proof != nullptr || IsDeleting(now)) return;
  const bool waits = pass.start.claim == nullptr && pass.result.requeue_after_ms != 0;
  const bool retired = now.schema != nullptr && pass.start.claim != nullptr;
  const auto& finalizers = now.meta->finalizers();
  const bool held = std::any_of(finalizers.begin(), finalizers.end(), [&](const std::string& name) {
    return name == (now.schema != nullptr ? api::kSchemaFinalizer : api::kMigrationFinalizer);
  });
  // An unresolved run keeps the finalizer until the pass after the one that settles it.
  if (pass.start.unresolved != nullptr ||
      now.meta->annotations().contains(api::annotation::kUnresolvedRun))
    return;
  setbacks.Expect("leaves a spare finalizer", !held || !(waits || retired));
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

void CheckFaultFree(const PassContext& pass, const PassRecord& record, Fields& setbacks) {
  const WriteSet writes = pass.trace.writes;
  for (const SentWrite& write : record.writes) {
    setbacks.Expect("sends a request that is rejected",
                    !write.refused || api::IsAlreadyExists(write.response.status));
  }
  setbacks.Expect("returns an error", pass.result.status.ok());
  // A slow Job can miss its deadline without a fault.
  if (pass.start.claim != nullptr &&
      pass.WallMs() >= pass.start.claim->started_at_ms() + 1000 * WindowSecondsOf(pass.start))
    return;
  setbacks.Expect("emits a Warning", pass.trace.warnings.empty());
  setbacks.Expect("retries a reading", !writes.Has(Write::kReadingRetried));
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

std::vector<std::string> SetbacksOf(const PassRecord& record, bool fault_free) {
  const PassTrace& trace = record.trace;
  const sim::Entry* end = record.end.Find(trace.resource);
  if (end == nullptr || StartsNewer(trace)) return {};
  const PassContext pass{*record.result, trace, record.end,
                         ViewOf(trace.start->Find(trace.resource)->object), ViewOf(end->object)};
  Fields setbacks;
  if (pass.result.status.ok()) CheckPromptness(pass, setbacks);
  // Helpful edits are not faults, but they restart the readings.
  const int64_t observed = ObservedGenerationOf(pass.start);
  if ((observed != 0 && observed != pass.start.meta->generation()) || IsUnknownType(pass.start))
    return setbacks.wrong();
  if (observed != 0) CheckEarlyRefresh(pass, setbacks);
  // A user who ends a proof causes a Warning and the loss of the plan.
  if (fault_free && !trace.writes.Has(Write::kProofWaived)) CheckFaultFree(pass, record, setbacks);
  return setbacks.wrong();
}

}  // namespace model::samples
