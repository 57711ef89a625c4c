// Walk follows one path through an OperatorSystem and checks every step and state on it.
//
// See: docs/internals/design.md#swarm-testing.
#ifndef MODEL_SEARCH_WALK_H_
#define MODEL_SEARCH_WALK_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/run.h"
#include "model/judge/excuses.h"
#include "model/judge/properties.h"
#include "model/search/system.h"

namespace model {

// One step of a walk, with its faults.
struct Move {
  OperatorSystem::Step step;
  engine::Picks picks = {};
  uint32_t crash_point = 0;  // 0: the step runs to its end.
};

// The fault-free steps of a state.
struct QuietSteps {
  std::vector<OperatorSystem::Step> automatic;
  std::vector<OperatorSystem::Step> help;
  std::optional<OperatorSystem::Step> clock;
};

QuietSteps QuietStepsOf(std::vector<OperatorSystem::Step> steps);

// Totals over any number of walks.
struct WalkCounts {
  uint64_t steps = 0;
  uint64_t passes = 0;
  uint64_t crashes = 0;
  uint64_t faults = 0;                                                          // Of all kinds.
  std::vector<uint64_t> premises = std::vector<uint64_t>(Properties().size());  // By Property.
  ExcuseCounts excused = ExcuseCounts(Excuses().size());
  Deviations deviations = {};
  std::set<KnownWindow> holes = {};
};

class Walk {
 public:
  struct Failure {
    Property property{};
    std::string text;
    size_t moves = 0;          // The number of moves that lead to it.
    bool is_hang = false;      // The quiet phase after those moves does not end.
    bool is_deadlock = false;  // It is a hang whose last state has no step without a fault or help.
  };

  // Starts at `start`, which took `faults` faults to reach. `system` and `counts` must outlive the
  // walk.
  Walk(OperatorSystem& system, sim::World start, WalkCounts& counts, uint32_t faults = 0);

  const sim::World& state() const { return state_; }
  engine::StateStatus status() const { return status_; }
  const std::vector<Move>& moves() const { return moves_; }
  // The violation of a guarantee, or else the first one of an invariant.
  const std::optional<Failure>& failure() const { return failure_; }
  // Whether a guarantee is violated. A walk takes no step after that.
  bool has_harm() const { return failure_ && LevelOf(failure_->property) == Level::kGuarantee; }

  std::vector<OperatorSystem::Step> Steps();

  // The faults that a step offers, given some picks.
  struct Offers {
    std::vector<engine::Run::Point> points;
    uint32_t crash_points = 0;
  };
  Offers OffersOf(const Move& move);

  // Takes the step, which must be one of Steps(). Returns false, and does nothing, if the step does
  // not offer the move's faults.
  bool Take(const Move& move);

  // Stops the faults, and takes steps until the end state holds (model/judge/end_state.h) and
  // only time can pass. People help only then, so that the operator must first ask for the help.
  // If that takes too long, the walk fails with a hang. The steps depend only on the state.
  //
  // `recovering`, if given, has the states of earlier quiet phases that ended well. This one stops
  // at the first of them, and adds its own states unless it does harm.
  void RunQuietPhase(std::set<engine::Key128>* recovering = nullptr);

 private:
  bool RunUntilAtRest(absl::FunctionRef<bool()> is_known_to_recover);

  OperatorSystem& system_;
  WalkCounts& counts_;
  sim::World state_;
  engine::StateStatus status_ = engine::StateStatus::kOpen;
  uint32_t faults_;
  std::vector<Move> moves_;
  std::optional<Failure> failure_;
};

// Describes the resource that never recovers from `stuck`, and names the operations that it repeats
// if there are any: "schema/a never recovers: Apply, Observe and Plan repeat for ever, without a
// pause".
std::string DescribeHang(const OperatorSystem& system, const sim::World& stuck);

// Returns `moves`, which were taken from `start`, as a path that a schedule can hold.
engine::Path PathOf(OperatorSystem& system, const sim::World& start,
                    const std::vector<Move>& moves);

}  // namespace model

#endif  // MODEL_SEARCH_WALK_H_
