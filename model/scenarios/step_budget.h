// StepBudget decides when a run without faults has taken too many steps to be making progress.
#ifndef MODEL_SCENARIOS_STEP_BUDGET_H_
#define MODEL_SCENARIOS_STEP_BUDGET_H_

#include <cstdint>

#include "sim/state/world.h"

namespace model {

// A resource may have to wait for a deadline, such as the end of an Apply's window or of a Lease.
// Until then, it and its neighbours can take any number of steps, so a fixed number would call a
// long wait a hang. The budget therefore grows with the clock, for as long as such waits can last.
class StepBudget {
 public:
  // Allows `steps` steps from `start` on, and more until the longest possible waits are over.
  StepBudget(const sim::World& start, int64_t steps);

  // Counts one step at the time `now_ms`. Returns false if the budget does not cover it.
  bool Spend(int64_t now_ms);

 private:
  int64_t start_ms_;
  int64_t waits_ms_;  // The longest that all waits together can take.
  int64_t steps_left_;
};

}  // namespace model

#endif  // MODEL_SCENARIOS_STEP_BUDGET_H_
