#include "model/search/cut_runs.h"

namespace model {

sim::World StartOfQuietPhase(sim::World cut) {
  cut.truth.replanning = sim::Replanning::kNotFollowed;
  cut.truth.apply_claims = cut.truth.apply_claims_max;
  return cut;
}

bool CutRuns::Finish(const sim::World& cut, engine::Visit& visit) {
  if (runs_left_ == 0) return false;
  --runs_left_;
  Walk walk(system_, StartOfQuietPhase(cut), counts_, /*faults=*/1);
  walk.RunQuietPhase(&recovering_);
  if (const std::optional<Walk::Failure>& failure = walk.failure()) {
    visit.Violate(static_cast<uint32_t>(failure->property), [&] { return failure->text; });
    if (walk.has_harm()) runs_left_ = 0;
  }
  return true;
}

}  // namespace model
