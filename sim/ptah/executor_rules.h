// Which rules of the executor a step of the world followed.
//
// An executor keeps no journal, so this is read off the worlds before and after the step. It is for
// whoever counts what was reached, and nothing else depends on it.
//
// See: configure-executor-limits, start-nothing-late, end-the-run-in-time,
// expect-the-approved-sequence, name-the-opened-database, leave-time-for-the-frame.

#ifndef SIM_PTAH_EXECUTOR_RULES_H_
#define SIM_PTAH_EXECUTOR_RULES_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/step.h"
#include "sim/state/truth.h"
#include "sim/state/world.h"

namespace sim {

struct ExecutorRule {
  Family family = Family::kSchema;  // Whose Apply the executor runs.
  absl::string_view rule = "";      // A literal, such as "start-nothing-late".
  friend bool operator==(const ExecutorRule&, const ExecutorRule&) = default;
};

// Returns the rules that mutating runs followed in the step, by Pod UID and then by name. A rule
// counts where it decided: start-nothing-late where a child was not started,
// expect-the-approved-sequence of a migration where the history had moved.
std::vector<ExecutorRule> ExecutorRulesOf(const World& before, const World& after,
                                          const WorldStep& step);

}  // namespace sim

#endif  // SIM_PTAH_EXECUTOR_RULES_H_
