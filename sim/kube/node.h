// Node failures and network partitions.
//
// On an unreachable node, a Pod's status is frozen and its log is unreadable. Its process is either
// dead or runs until its own deadline, and API clients cannot distinguish the two. After five
// minutes the control plane marks the Pod as Failed and then deletes it, even if the process still
// runs. A node that reconnects earlier resumes reporting.
//
// See: one-executor-per-realm, release-only-when-owed,
// docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_KUBE_NODE_H_
#define SIM_KUBE_NODE_H_

#include <vector>

#include "sim/kube/container_process.h"
#include "sim/state/actor.h"

namespace sim {

// Returns true if the control plane has marked the Pod as not ready (WorldRules::unready_pods).
bool IsMarkedUnready(const lifecycle::api::Pod& pod);

// List and apply NodeSteps. Nodes fail only with WorldRules::lost_nodes.
void OfferNodeSteps(const KubeContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeNodeStep(const KubeContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_KUBE_NODE_H_
