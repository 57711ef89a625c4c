// Counts the uses of model/guarantees/exemptions.h as goals of the search, so that reports can sum
// them and `stopgap witness` can find one.
//
// See: docs/gate/reference.md#reading-the-verdict.

#ifndef MODEL_JUDGE_EXCUSES_H_
#define MODEL_JUDGE_EXCUSES_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "model/guarantees/exemptions.h"
#include "model/judge/properties.h"
#include "sim/state/assumption.h"

namespace model {

// An assumption, and a property from which it has an exemption.
struct Excuse {
  sim::Assumption assumption;
  Property property;

  friend bool operator==(const Excuse&, const Excuse&) = default;
};

// Returns each excuse once, in the order of the exemptions.
const std::vector<Excuse>& Excuses();

// The number of excused checks, by index in Excuses().
using ExcuseCounts = std::vector<uint64_t>;

// Return the number of the goal that counts the argument. `excuse` must be in Excuses().
uint32_t GoalOf(Excuse excuse);
uint32_t GoalOf(KnownWindow window);
uint32_t GoalOf(const guarantees::Exemption& exemption);

// Returns the window that `goal` counts, or nullopt if it is another kind of goal.
std::optional<KnownWindow> WindowOfGoal(uint32_t goal);

// Returns the index in Excuses() that `goal` counts, or nullopt if it is another kind of goal.
std::optional<size_t> ExcuseOfGoal(uint32_t goal);

}  // namespace model

#endif  // MODEL_JUDGE_EXCUSES_H_
