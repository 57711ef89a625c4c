// Determines which executor rules a step exercised, for coverage reports.
//
// The executor does not log the rules it follows, so they are inferred from the states before and
// after the step.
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
  Family family = Family::kSchema;  // The family of the Apply being executed.
  absl::string_view rule = "";      // A literal, such as "start-nothing-late".
  friend bool operator==(const ExecutorRule&, const ExecutorRule&) = default;
};

// Returns the rules that mutating runs exercised in `step`, grouped by Pod in UID order. A rule
// counts only if it affected the outcome: for example, start-nothing-late only if it prevented a
// start.
std::vector<ExecutorRule> ExecutorRulesOf(const World& before, const World& after,
                                          const WorldStep& step);

}  // namespace sim

#endif  // SIM_PTAH_EXECUTOR_RULES_H_
