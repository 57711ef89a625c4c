// Learns which names and values are random or periodic by comparing runs without faults.

#ifndef TRY_ORACLES_LEARN_H_
#define TRY_ORACLES_LEARN_H_

#include <vector>

#include "try/oracles/snapshot.h"
#include "try/sandbox/run.h"

namespace try_ {

// Sets the mask of `snapshots`. `runs` are converged runs from one snapshot, at least one.
void LearnMask(const std::vector<const RunRecord*>& runs, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_LEARN_H_
