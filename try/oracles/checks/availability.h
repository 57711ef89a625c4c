// The availability oracle: checks that groups of Pods keep serving, and that the controller has a
// leader. The sandbox forms the groups; see protocol::PodGroup.
//
// An outage is over by the time the cluster converges, so this looks at every write. A group is the
// long-running Pods of one owner, or those of one PodDisruptionBudget. A write disrupts it if at
// least two of its usual Pods are then unready, and no Pod is ready, or fewer than the budget
// requires.
//
// That does not count if the reference run has it too, if the user has deleted the Pods, or if the
// fault itself can stop Pods or is `stale-state`. A Deployment with the strategy Recreate may also
// stop all its Pods.

#ifndef TRY_ORACLES_CHECKS_AVAILABILITY_H_
#define TRY_ORACLES_CHECKS_AVAILABILITY_H_

#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns the differences of the kinds kOutage, kDisruptionBudget and kLeaderless, which may
// repeat. A budget that the reference run exceeds is returned only if `run` is that run.
// `old_version` is the run without faults of the version that `run` upgrades, if it does.
Differences CheckAvailability(const RunRecord& run, const RunRecord& reference,
                              SnapshotStore& snapshots, const RunRecord* old_version = nullptr);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_AVAILABILITY_H_
