// The invariant oracle: collects the violations that the sandbox found in a history.

#ifndef LIVE_ORACLES_INVARIANTS_H_
#define LIVE_ORACLES_INVARIANTS_H_

#include "live/oracles/difference.h"
#include "live/oracles/snapshot.h"
#include "live/run.h"

namespace live {

// Returns a kInvariant difference for each violation at a write or a convergence point.
Differences CheckInvariants(const History& history, SnapshotStore& snapshots);

}  // namespace live

#endif  // LIVE_ORACLES_INVARIANTS_H_
