// What a cluster's administrator does to what shapes the operator's Pods: the service account that
// a resource names, the class its Pods run in, the limit ranges of its namespace, and the class
// that ranks every Pod that names none.
//
// Whoever needs one of them and finds it gone waits for it to come back; so bringing it back is
// help, and costs nothing. What comes back is another object of the same name. The account named
// "default" is not among them: a cluster brings it back by itself.
//
// See: store-the-snapshot, docs/lifecycle/objects.md#admission-snapshot.

#ifndef SIM_USERS_CLUSTER_OBJECTS_H_
#define SIM_USERS_CLUSTER_OBJECTS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

// What every runtime class of a world runs Pods with.
inline constexpr char kRuntimeHandler[] = "runsc";

// Offers and takes kPerson of these acts. The target is the account, the class or the limit range.
void OfferClusterActs(const World& world, std::vector<WorldStep>& steps);
void TakeClusterAct(const ApiServer& server, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_CLUSTER_OBJECTS_H_
