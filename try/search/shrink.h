// Reduces a failing run to the fewest of its faults that still fail.

#ifndef TRY_SEARCH_SHRINK_H_
#define TRY_SEARCH_SHRINK_H_

#include "absl/functional/function_ref.h"
#include "try/search/replayer.h"

namespace try_ {

// Tries the subsets of the run's faults that keep its last one, the smallest first. Returns the
// first run for which `fails` holds, or else `run`. Without an earlier fault, a write may have
// another occurrence, so a fault also tries the nearest writes that make the same change.
const RunRecord* Shrink(const RunRecord& run, const RunRecord& reference, Replayer& replayer,
                        absl::FunctionRef<bool(const RunRecord&)> fails);

}  // namespace try_

#endif  // TRY_SEARCH_SHRINK_H_
