// Executes the runs that show how else a history with early steps or an upgrade may correctly end.

#ifndef TRY_ORACLES_ALTERNATIVES_H_
#define TRY_ORACLES_ALTERNATIVES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "try/oracles/outcomes.h"
#include "try/sandbox/runner.h"

namespace try_ {

struct Alternative {
  Origin origin;
  History history;
};

// Returns the alternatives to the reference run for `history`, whose trace is `trace`, ordered by
// origin. `start` is the ID of the initial snapshot. Runs that do not converge are omitted.
std::vector<Alternative> AlternativesTo(const History& history, const Trace& trace,
                                        const std::string& start, Runner& runner);

// Returns a history in which the controller first starts after `step`, or nothing if it does not
// converge. It shows which parts of a state do not depend on the earlier steps.
std::optional<History> FreshInstall(int64_t step, const std::string& start, Runner& runner);

// If `history` still changes in `step` at a time when `reference` has left it, returns a run
// without faults that stays in the step until then. Both pass the same deadlines, such as a time to
// live.
std::optional<History> LongerReference(const History& history, int64_t step,
                                       const RunRecord& reference, const std::string& start,
                                       Runner& runner);

}  // namespace try_

#endif  // TRY_ORACLES_ALTERNATIVES_H_
