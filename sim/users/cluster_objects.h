// Administrator actions on objects that affect Pod admission: ServiceAccounts, RuntimeClasses,
// LimitRanges and the default PriorityClass.
//
// Recreating a deleted object unblocks the operator and is not a fault. The "default"
// ServiceAccount is excluded, because Kubernetes recreates it automatically.
//
// See: store-the-snapshot, docs/lifecycle/objects.md#admission-snapshot.

#ifndef SIM_USERS_CLUSTER_OBJECTS_H_
#define SIM_USERS_CLUSTER_OBJECTS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

// The handler of every simulated RuntimeClass.
inline constexpr char kRuntimeHandler[] = "runsc";

// List and apply the actions of ActGroup::kClusterObject.
void OfferClusterActs(const World& world, std::vector<WorldStep>& steps);
void TakeClusterAct(const ApiServer& server, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_CLUSTER_OBJECTS_H_
