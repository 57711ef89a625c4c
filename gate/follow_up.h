// After a short search has found that an invariant fails, searches on for the harm: a guarantee
// that fails, hangs included.

#ifndef GATE_FOLLOW_UP_H_
#define GATE_FOLLOW_UP_H_

#include "gate/explore.h"
#include "reports/report.pb.h"

namespace gate {

// Does nothing unless `report` has violations, and only of invariants. Otherwise searches the
// scenarios that have failed, and then those of their families that were not searched completely.
// Adds the first harm to `report`. The effort is bounded and deterministic.
void SearchForHarm(const ExploreRequest& request, reports::GateReport& report);

}  // namespace gate

#endif  // GATE_FOLLOW_UP_H_
