// A restore of the whole cluster from an etcd backup, while the database keeps its later state.
//
// A restore erases everything since the backup except the commits in the database. One step
// therefore stands for the backup, the lost Apply and the restore: the objects stay as they are,
// the database moves ahead, containers are dead and managers restart. This covers every backup time
// before the database's first change without storing a backup in the state.
//
// See: expect-the-approved-sequence.

#ifndef SIM_USERS_CLUSTER_RESTORE_H_
#define SIM_USERS_CLUSTER_RESTORE_H_

#include <vector>

#include "sim/kube/container_process.h"

namespace sim {

// Appends a RestoreStep for each number of commits that an Apply could make in the first database.
// Requires WorldRules::cluster_restores.
void OfferClusterRestores(const KubeContext& context, const World& world,
                          std::vector<WorldStep>& steps);
// Applies a RestoreStep. The lost Apply counts as one of the scenario's operations.
void RestoreCluster(const KubeContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_CLUSTER_RESTORE_H_
