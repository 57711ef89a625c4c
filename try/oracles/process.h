// The process oracle: finds failures of the controller itself, whatever the state.

#ifndef LIVE_ORACLES_PROCESS_H_
#define LIVE_ORACLES_PROCESS_H_

#include "live/oracles/difference.h"
#include "live/oracles/snapshot.h"
#include "live/run.h"

namespace live {

// Returns the kDeposed differences of a history and, unless it ends in a crash, the kExited,
// kNeverIdle, kStepBlocked and kDenied differences of its last run. A denial counts if `reference`
// lacks it. It is only a warning if the controller does not keep retrying.
Differences CheckProcess(const History& history, const RunRecord& reference,
                         SnapshotStore& snapshots);

}  // namespace live

#endif  // LIVE_ORACLES_PROCESS_H_
