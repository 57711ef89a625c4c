// Finds the signs that something has broken a controller that used to work: a panic, or a write of
// its own that stays invalid.

#ifndef TRY_ORACLES_CHECKS_BREAKAGE_H_
#define TRY_ORACLES_CHECKS_BREAKAGE_H_

#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns a kPanic with its source line as `found`, if the run has one and `usual` has none.
Differences NewPanicIn(const RunRecord& run, const RunRecord& usual,
                       const SnapshotStore& snapshots);

// Returns a kRejected for each write that validation has rejected, and that never succeeds later.
// Its `write` is an index in `run`.
Differences InvalidWritesIn(const RunRecord& run, SnapshotStore& snapshots);

// Returns the ways in which the controller of `run` ends without converging.
Differences LoopsIn(const RunRecord& run, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_BREAKAGE_H_
