// Ranks the scenarios so that a shallow search of the first ones reaches most of the lifecycle.
//
// The next scenario is the one that adds the most rules, writes and checks for its time. Once all
// of those are reached, the count starts again.
//
// See: Rothermel et al., "Prioritizing test cases for regression testing" (2001).

#ifndef GATE_RANKING_H_
#define GATE_RANKING_H_

#include <cstddef>
#include <map>
#include <string>

#include "reports/report.pb.h"

namespace gate {

// Returns the rank of each scenario of `report`, from 1, by name.
std::map<std::string, size_t> RanksOf(const reports::GateReport& report);

}  // namespace gate

#endif  // GATE_RANKING_H_
