// Judges a run in which another actor deletes a child while the controller is idle. The child may
// stay missing, but the controller must go on working.

#ifndef TRY_ORACLES_CHECKS_IDLE_DELETION_H_
#define TRY_ORACLES_CHECKS_IDLE_DELETION_H_

#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns whether that is the run's only fault.
bool IsIdleDeletion(const RunRequest& request);

Differences CheckIdleDeletion(const RunRecord& run, const RunRecord& reference,
                              SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_IDLE_DELETION_H_
