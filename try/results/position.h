// Places the runs of a campaign in the matrix of writes by faults.

#ifndef TRY_RESULTS_POSITION_H_
#define TRY_RESULTS_POSITION_H_

#include "reports/result.pb.h"
#include "try/search/planner.h"

namespace try_ {

// Sets `check.write` and `check.fault` for a run. The row is that of the
// first fault. Both stay empty for the reference run.
void SetPosition(const RunRequest& request, reports::Check& check);

}  // namespace try_

#endif  // TRY_RESULTS_POSITION_H_
