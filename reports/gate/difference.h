// Finds where two builds diverge when they replay the same schedule. If one build is known to be
// correct, this usually locates the bug in the other.

#ifndef REPORTS_GATE_DIFFERENCE_H_
#define REPORTS_GATE_DIFFERENCE_H_

#include <optional>
#include <string>

#include "engine/timeline.pb.h"
#include "reports/report.pb.h"

namespace reports {

// Returns the first differing event, or nullopt if there is none in the steps that both builds
// took. Source line numbers are ignored. Both timelines must come from a detailed replay.
std::optional<DifferenceReport> FirstDifference(const engine::Timeline& other,
                                                const engine::Timeline& mine);

// Returns one line that describes the other build's action, then this build's.
std::string DifferenceText(const DifferenceReport& difference);

}  // namespace reports

#endif  // REPORTS_GATE_DIFFERENCE_H_
