// Finds the lines of a Go controller that a finding is about.
// See: docs/try/findings.md#the-place-in-the-code

#ifndef TRY_RESULTS_PLACES_H_
#define TRY_RESULTS_PLACES_H_

#include <optional>
#include <vector>

#include "reports/report.pb.h"
#include "try/search/exploration.h"

namespace try_ {

// Returns the index of the first write that each of the run's faults has hit, if it has hit any.
std::vector<size_t> FaultedWritesIn(const RunRecord& run);

// Adds the harmful write of `run` to `finding.where`, and then its faulted writes. It omits a write
// without a stack.
void AddPlaces(const RunResult& run, const SearchView& search, reports::CauseReport& finding);

}  // namespace try_

#endif  // TRY_RESULTS_PLACES_H_
