// Learns which names and values are random or periodic by comparing runs without faults.

#ifndef LIVE_ORACLES_LEARN_H_
#define LIVE_ORACLES_LEARN_H_

#include <vector>

#include "live/oracles/snapshot.h"
#include "live/run.h"

namespace live {

// Sets the mask of `snapshots`. `runs` are converged runs from one snapshot, at least one.
void LearnMask(const std::vector<const RunRecord*>& runs, SnapshotStore& snapshots);

}  // namespace live

#endif  // LIVE_ORACLES_LEARN_H_
