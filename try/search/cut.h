// Ends runs early, once they have reached the state of the reference run.
//
// Equal storage is not equal memory, so the rest of such a run may still differ. The faults that
// aim at a running controller's memory are therefore never cut, and each other kind keeps whole
// runs.

#ifndef TRY_SEARCH_CUT_H_
#define TRY_SEARCH_CUT_H_

#include <vector>

#include "try/search/planner.h"

namespace try_ {

// Sets RunRequest::may_be_cut in a plan for a workload with `steps` steps. The last run of each
// kind of fault in each step stays whole: the later a restart, the less of its memory a controller
// rebuilds by redoing work.
void AllowCuts(size_t steps, SnapshotStore& snapshots, std::vector<PlannedRun>& runs);

// Returns whether a run that was cut has the state of `reference` after the same step.
bool HasRejoined(const RunRecord& run, const RunRecord& reference, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_CUT_H_
