// Places the runs of a campaign in the matrix of writes by faults.

#ifndef TRY_RESULTS_POSITION_H_
#define TRY_RESULTS_POSITION_H_

#include "reports/result.pb.h"
#include "try/search/exploration.h"

namespace try_ {

// Sets `check.write` and `check.fault` for the run `request` after `before`. The row is that of the
// first fault. Both stay empty for the reference run.
void SetPosition(const SearchView& search, const History& before, const RunRequest& request,
                 reports::Check& check);

}  // namespace try_

#endif  // TRY_RESULTS_POSITION_H_
