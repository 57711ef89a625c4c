// The execution oracle: counts Jobs, one-off Pods, commands and calls, which may leave no trace in
// a state.

#ifndef TRY_ORACLES_EXECUTIONS_H_
#define TRY_ORACLES_EXECUTIONS_H_

#include <string>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/outcomes.h"

namespace try_ {

// Returns whether repeating `effect` is a bug. That holds for a command or call only if it contains
// one of the strings in `at_most_once`, because no controller can perform it exactly once.
bool MustNotRepeat(const Effect& effect, const std::vector<std::string>& at_most_once);

// Returns kRunTwice and kNotRun differences. `earlier` are the stages of previous steps.
Differences CheckExecutions(const Stage& stage, const Trace& earlier, const Outcomes& outcomes,
                            const std::vector<std::string>& at_most_once);

}  // namespace try_

#endif  // TRY_ORACLES_EXECUTIONS_H_
