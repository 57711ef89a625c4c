#include "model/properties/admitted.h"

#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "model/properties/verdict.h"

namespace model {

uint32_t GoalOf(AdmittedWindow window) { return kVerdictCount + static_cast<uint32_t>(window); }

bool Admit(std::optional<AdmittedWindow> window, const CheckContext& context, Findings& findings) {
  if (!window || !context.trace.contract->Admits(*window)) return false;
  // A schedule cannot show the writes of a probe, or a stop at a write whose response is lost.
  // Nor is a stop offered beyond the end of a scenario (model/replanning.h).
  const bool offers_stops = context.world.truth.replanning == sim::Replanning::kNotFollowed;
  const bool lacks_its_stop = InfoOf(*window).needs_stop && !offers_stops;
  if (findings.in_step() && context.write.fault == WriteFault::kNone && !lacks_its_stop)
    findings.Reach(GoalOf(*window));
  return true;
}

std::optional<AdmittedWindow> CreateWindowOf(const CheckContext& context) {
  const sim::OperationTruth* operation = context.operation;
  if (operation == nullptr || operation->created != sim::Count::kNone) return std::nullopt;
  if (context.trace.create_ambiguous) return AdmittedWindow::kUnclearCreate;
  if (context.trace.create_refused || operation->refused_to == context.process().name) {
    return AdmittedWindow::kRefusedCreate;
  }
  if (context.trace.writes.Has(Write::kDispatchMark)) return std::nullopt;
  return AdmittedWindow::kMissingJob;
}

std::optional<AdmittedWindow> ReleaseWindowOf(const ResourceView& before,
                                              const ResourceView& after) {
  if (after.migration == nullptr || before.claim == nullptr || after.claim != nullptr)
    return std::nullopt;
  const bool uncertain = after.unresolved != nullptr &&
                         after.unresolved->operation_id() == before.claim->id() &&
                         IsUnknownOutcome(after.unresolved->outcome());
  return uncertain ? AdmittedWindow::kUncertainRelease : AdmittedWindow::kOrdinaryRelease;
}

std::optional<AdmittedWindow> FinalizerWindowOf(const ResourceView& resource,
                                                const sim::OperationTruth& apply) {
  if (apply.lost) return AdmittedWindow::kLostStatusDeleted;
  if (resource.migration == nullptr || resource.claim != nullptr) return std::nullopt;
  const bool is_unknown =
      IsUnknownOutcome(resource.migration->status().last_run().outcome()) ||
      resource.unresolved != nullptr ||
      resource.migration->status().resolved_run().operation_id() == apply.id ||
      resource.meta->annotations().contains(lifecycle::api::annotation::kUnresolvedRun);
  if (!is_unknown) return std::nullopt;
  return AdmittedWindow::kUnresolvedRunDeleted;
}

bool IsAdmittedRelease(const SentWrite& release) {
  const PassTrace& trace = release.trace;
  if (trace.contract->windows.empty()) return false;
  const sim::Entry* start = trace.start->Find(trace.resource);
  const sim::Entry* now = release.world_before->Find(trace.resource);
  if (start == nullptr || now == nullptr) return false;
  const ResourceView held = ViewOf(start->object);
  const std::optional<AdmittedWindow> window = ReleaseWindowOf(held, ViewOf(now->object));
  if (!window || !trace.contract->Admits(*window)) return false;
  const auto& lease = release.before->As<lifecycle::api::Lease>();
  return sim::EpochOf(lease) == held.claim->lease_epoch() &&
         lease.spec().holder_identity() ==
             lifecycle::api::HolderIdentity(held.meta->uid(), held.claim->id());
}

}  // namespace model
