// The availability oracle: checks that groups of Pods keep serving, and that the controller has a
// leader. The sandbox forms the groups; see protocol::PodGroup.
// See: docs/internals/try-oracles.md#availability

#ifndef TRY_ORACLES_CHECKS_AVAILABILITY_H_
#define TRY_ORACLES_CHECKS_AVAILABILITY_H_

#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns the differences of the kinds kOutage, kDisruptionBudget and kLeaderless, which may
// repeat. A budget that the reference run exceeds is returned only if `history` is that run.
Differences CheckAvailability(const History& history, const RunRecord& reference,
                              SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_AVAILABILITY_H_
