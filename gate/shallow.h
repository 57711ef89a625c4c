// The first round of --fail-fast: the search of --quick in every scenario, before any is searched
// in full. Most bugs show there, in some scenario.

#ifndef GATE_SHALLOW_H_
#define GATE_SHALLOW_H_

#include <cstdint>

#include "gate/explore.h"
#include "reports/report.pb.h"

namespace gate {

// States per scenario. See docs/gate/reference.md#the-quick-gate for the bugs that this budget
// finds.
inline constexpr uint64_t kQuickStates = 280;

// Returns true if the round ends the gate's search. `report` then has the first scenario with a
// violation or, after an interruption, all results so far, and its regressions count as skipped.
// Otherwise `report` is unchanged, so that the round has no effect on a result.
bool SearchShallowly(ExploreRequest request, reports::GateReport& report);

}  // namespace gate

#endif  // GATE_SHALLOW_H_
