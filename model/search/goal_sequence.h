// Searches for one execution that reaches several goals in order.
//
// The search runs over pairs of a world and the number of goals reached so far. Searching for one
// goal after the other would be incomplete: the shortest way to a goal may rule out the next.

#ifndef MODEL_SEARCH_GOAL_SEQUENCE_H_
#define MODEL_SEARCH_GOAL_SEQUENCE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/exploration.h"
#include "engine/path.h"
#include "model/search/system.h"

namespace model {

struct GoalSequence {
  std::optional<engine::Path>
      path;            // Has the fewest faults, then the fewest steps. Nullopt if none exists.
  size_t reached = 0;  // The most goals that any explored execution reached.
  engine::Ended ended = engine::Ended::kExhaustive;  // The reason the search ended.
};

// Searches `system` within `bounds` for `goals`, which are numbered as in Goals. One step may reach
// several of them. A crash reaches `crash_goal`; after a goal of a pass, only one that follows at
// once.
GoalSequence FindGoalSequence(OperatorSystem& system, const std::vector<uint32_t>& goals,
                              engine::ExploreOptions bounds, std::optional<uint32_t> crash_goal);

}  // namespace model

#endif  // MODEL_SEARCH_GOAL_SEQUENCE_H_
