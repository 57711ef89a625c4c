// Searches on for the harm after a warning sign. A sign is an invariant or a what-if script that
// fails. A harm is a guarantee that fails, hangs included.
//
// Both functions do nothing unless `report` has a sign and no harm. They add the first harm that
// they find to `report`. Their effort is bounded and deterministic.

#ifndef GATE_FOLLOW_UP_H_
#define GATE_FOLLOW_UP_H_

#include "gate/explore.h"
#include "reports/report.pb.h"

namespace gate {

// Searches the scenarios that have failed, and then those of their families that were not searched
// completely. Among these, the scenarios in the directory of a failed one come first.
void SearchForHarm(const ExploreRequest& request, reports::GateReport& report);

// Tries random walks, which combine faults and user actions that no scenario has together. They are
// the first walks of `gate --swarm`. Ignores the scenarios of `request`, so it is not for a
// selection.
void WalkToHarm(ExploreRequest request, reports::GateReport& report);

}  // namespace gate

#endif  // GATE_FOLLOW_UP_H_
