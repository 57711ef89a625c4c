// Ranks the scenarios so that a shallow search of the first ones reaches most of the lifecycle.
//
// The next scenario is the one that adds the most rules, writes and checks for its time. Once all
// of those are reached, the count starts again.
//
// See: Rothermel et al., "Prioritizing test cases for regression testing" (2001).

#ifndef GATE_RANKING_H_
#define GATE_RANKING_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "reports/report.pb.h"

namespace gate {

// Returns an estimate for a scenario's shallow search, given the size of its full one.
double ShallowCostMs(uint64_t full_ms, uint64_t states);

// By scenario: how likely it is to find a bug in the changed code. See tools/mutation/suspects.py.
using Suspects = std::map<std::string, uint64_t>;

// Reads "NAME=WEIGHT ...". It skips any other word, because the order changes no verdict.
Suspects ParseSuspects(absl::string_view text);

// Returns the rank of each scenario of `report`, from 1, by name.
std::map<std::string, size_t> RanksOf(const reports::GateReport& report);

}  // namespace gate

#endif  // GATE_RANKING_H_
