// Recognizes values that are allocated in the order in which objects are reconciled, such as ports.

#ifndef TRY_ORACLES_ALLOCATIONS_H_
#define TRY_ORACLES_ALLOCATIONS_H_

#include "try/oracles/difference.h"
#include "try/oracles/snapshot.h"

namespace try_ {

// Turns the `differences` of `state` into warnings where objects of one kind have only exchanged
// numbers or addresses in one status field. A value that differs from the one in `established`, the
// state at the previous convergence point, remains an error. So does a duplicate.
void DowngradeReorderedAllocations(const Snapshot& established, const Snapshot& state,
                                   Differences& differences);

}  // namespace try_

#endif  // TRY_ORACLES_ALLOCATIONS_H_
