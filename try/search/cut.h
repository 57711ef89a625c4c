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

// Sets Shortcuts::kCut in a plan. The last run of each kind of fault in each step stays
// whole: the later a restart, the less of its memory a controller rebuilds by redoing work.
void AllowCuts(SnapshotStore& snapshots, std::vector<PlannedRun>& runs);

// Returns the number of steps that are applied when the controller converges after the fault.
int64_t StepOfRecovery(const RunRequest& request, SnapshotStore& snapshots);

// Returns whether a run has converged in the state that `reference` has after the same step.
bool HasRejoined(const RunRecord& run, const RunRecord& reference, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_CUT_H_
