// Recognizes values that are allocated in the order in which objects are reconciled, such as ports.

#ifndef LIVE_ORACLES_ALLOCATIONS_H_
#define LIVE_ORACLES_ALLOCATIONS_H_

#include "live/oracles/difference.h"
#include "live/oracles/snapshot.h"

namespace live {

// Turns the `differences` of `state` into warnings where objects of one kind have only exchanged
// numbers or addresses in one status field. A value that differs from the one in `established`, the
// state at the previous convergence point, remains an error. So does a duplicate.
void DowngradeReorderedAllocations(const Snapshot& established, const Snapshot& state,
                                   Differences& differences);

}  // namespace live

#endif  // LIVE_ORACLES_ALLOCATIONS_H_
