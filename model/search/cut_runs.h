// Follows the runs that the search has cut to an end state.
//
// A scenario can end while a resource still has work (HasEnded). From each such state, the quiet
// phase of a walk checks that the work ends, and that it violates nothing on the way.
//
// See: docs/internals/design.md#recovery.

#ifndef MODEL_SEARCH_CUT_RUNS_H_
#define MODEL_SEARCH_CUT_RUNS_H_

#include <cstdint>
#include <set>

#include "engine/key.h"
#include "engine/run.h"
#include "model/search/system.h"
#include "model/search/walk.h"

namespace model {

// Returns `cut` as the first state of its quiet phase, without what only the search needs. More
// quiet phases then meet in equal states.
sim::World StartOfQuietPhase(sim::World cut);

class CutRuns {
 public:
  // Follows at most `runs_max` runs. `system` must outlive this object.
  CutRuns(const OperatorSystem& system, uint64_t runs_max)
      : system_(system.Endless().ForWalks()), runs_left_(runs_max) {}

  // Returns whether the run was followed. A violation is reported to `visit`, and no run is
  // followed after that of a guarantee, because a hang takes thousands of steps.
  bool Finish(const sim::World& cut, engine::Visit& visit);

  const WalkCounts& counts() const { return counts_; }

 private:
  OperatorSystem system_;
  uint64_t runs_left_;
  WalkCounts counts_;
  std::set<engine::Key128> recovering_;
};

}  // namespace model

#endif  // MODEL_SEARCH_CUT_RUNS_H_
