// Lowers the severity of leaks that a controller cannot avoid while it reads from a cache.
//
// A stale cache can show a resource whose deletion has already finished. The controller then
// recreates its children, and no finalizer remains to remove those without an owner reference. The
// leak is real, but it destroys nothing and follows from the standard finalizer pattern.

#ifndef TRY_ORACLES_STALE_LEAKS_H_
#define TRY_ORACLES_STALE_LEAKS_H_

#include "try/oracles/difference.h"
#include "try/oracles/snapshot.h"
#include "try/sandbox/run.h"

namespace try_ {

// Turns the kExtra and kField differences of such children and their dependents into warnings.
// Other kinds of difference, such as a deletion or a repeated Job, keep their severity.
void DowngradeStaleLeaks(const History& history, SnapshotStore& snapshots,
                         Differences& differences);

}  // namespace try_

#endif  // TRY_ORACLES_STALE_LEAKS_H_
