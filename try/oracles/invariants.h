// The invariant oracle: collects the violations that the sandbox found in a history.

#ifndef TRY_ORACLES_INVARIANTS_H_
#define TRY_ORACLES_INVARIANTS_H_

#include "try/oracles/difference.h"
#include "try/oracles/snapshot.h"
#include "try/sandbox/run.h"

namespace try_ {

// Returns a kInvariant difference for each violation at a write or a convergence point.
Differences CheckInvariants(const History& history, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_INVARIANTS_H_
