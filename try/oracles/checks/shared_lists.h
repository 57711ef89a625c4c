// Finds the patches that replace a shared list without a lock, and so drop an item that another
// writer has just added. No fault shows that: `conflict` needs a write with a lock.
//
// A JSON merge patch replaces each list that it sets or removes. So does a strategic merge patch,
// unless the list's strategy merges it. The lock of both is metadata.resourceVersion. A JSON patch
// replaces a list that it sets or removes as a whole. Its lock is an operation on the
// resourceVersion, or a `test` of the list.

#ifndef TRY_ORACLES_CHECKS_SHARED_LISTS_H_
#define TRY_ORACLES_CHECKS_SHARED_LISTS_H_

#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns a kUnlockedList for the first such patch of each call site and list. The finalizers of
// any object are shared, and so are the lists outside the status of an object that the controller
// has not created. Without stacks, all patches of one list of a kind count as one call site.
Differences UnlockedListsIn(const RunRecord& reference, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_SHARED_LISTS_H_
