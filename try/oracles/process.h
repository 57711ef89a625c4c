// The process oracle: finds failures of the controller itself, whatever the state.

#ifndef TRY_ORACLES_PROCESS_H_
#define TRY_ORACLES_PROCESS_H_

#include "try/oracles/difference.h"
#include "try/oracles/snapshot.h"
#include "try/sandbox/run.h"

namespace try_ {

// Returns the kDeposed differences of a history and, unless it ends in a crash, the kExited,
// kNeverIdle, kStepBlocked and kDenied differences of its last run. A denial counts if `reference`
// lacks it. It is only a warning if the controller does not keep retrying.
Differences CheckProcess(const History& history, const RunRecord& reference,
                         SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_PROCESS_H_
