// Decides which errors of a run show that the controller cannot do its work. A working controller
// meets errors too, so most count only if they last.
// See: docs/try/requirements.md#inconclusive-results

#ifndef TRY_ORACLES_REFERENCE_ERRORS_H_
#define TRY_ORACLES_REFERENCE_ERRORS_H_

#include <string>
#include <vector>

#include "try/oracles/reference/problem.h"
#include "try/sandbox/run.h"

namespace try_ {

// Returns the problems of the kinds kError and kRefusal. Unserved APIs come first.
Problems ErrorsIn(const RunRecord& run);

// Returns the problems of the kind kRefusal, sorted.
Problems LastingRefusals(const protocol::Observations& observed);

// Returns a clause such as `it repeats "update App shop/a" without a pause, and status.seen keeps
// changing`.
std::string HotLoopText(const protocol::HotLoop& loop);

// Returns the problem for one of protocol::Observations::panics.
Problem PanicProblem(const std::string& line);

// Returns a line for each deletion of a built-in controller, and each request of the garbage
// collector, that is still refused at the end of a run. None of them is a problem.
std::vector<std::string> RefusedCleanups(const protocol::Observations& observed);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_ERRORS_H_
