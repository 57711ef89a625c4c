// A random walk adds one fault after another to the run without faults. It draws each of them from
// what has happened in the run so far, so a fault can hit a write that only a recovery makes.
// See: Groce et al., "Swarm Testing" (ISSTA 2012), for the random subset of the actions.

#ifndef TRY_SEARCH_WALK_H_
#define TRY_SEARCH_WALK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/random.h"
#include "try/search/planner.h"

namespace try_ {

inline constexpr size_t kUsualRunsOfWalk = 3;

// Returns the options with which a planner offers all faults of the selected actions.
PlannerOptions OptionsOfWalks(PlannerOptions options);

class Walk {
 public:
  // `planner` has the OptionsOfWalks. It and `reference` must outlive the walk.
  Walk(uint64_t seed, uint32_t number, const RunRecord& reference, const Planner& planner);

  uint32_t number() const { return number_; }

  // Draws the request with one more fault, unless the walk is over.
  std::optional<RunRequest> Next();

  // Goes on from `run`, the result of that request. Without this call, Next draws another fault.
  void Advance(const RunRecord& run) { last_ = &run; }

 private:
  bool MayAdd(const FaultAction& action) const;
  uint64_t WeightOf(const RunRequest& request, const PlanInput& input) const;

  const Planner* planner_;
  const RunRecord* last_;
  uint32_t number_;
  base::Random random_;
  std::vector<const FaultAction*> actions_;
  Texts usual_;    // The groups of the reference run's writes.
  size_t length_;  // The number of faults with a moment of their own.
  size_t draws_ = 0;
};

}  // namespace try_

#endif  // TRY_SEARCH_WALK_H_
