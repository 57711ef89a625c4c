// After `gate --fail-fast` has stopped at a lesser violation, searches briefly for the real
// failure.
//
// A comparison or what-if script usually notices a bug first, but explains it poorly. A run in
// which the bug endangers a database explains it best.

#ifndef GATE_FOLLOW_UP_H_
#define GATE_FOLLOW_UP_H_

#include "gate/explore.h"
#include "reports/report.pb.h"

namespace gate {

// Does nothing unless `report` has a violation, and none that model::EndangersData(). Otherwise
// searches the scenarios of `request` that have the same family and did not pass, smallest first,
// and adds the first such violations to `report`. The effort is bounded and deterministic.
void SearchForEndangeredData(const ExploreRequest& request, reports::GateReport& report);

}  // namespace gate

#endif  // GATE_FOLLOW_UP_H_
