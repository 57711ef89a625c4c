// The built-in ServiceAccount, Priority and RuntimeClass admission plugins. They run on Pod
// creation, before webhooks.
//
// They default the service account and priority class, and reject a Pod that refers to a missing
// object. Simulated LimitRanges and RuntimeClasses never modify a Pod.
//
// See: docs/internals/api-server.md#admission.

#ifndef SIM_APISERVER_POD_ADMISSION_H_
#define SIM_APISERVER_POD_ADMISSION_H_

#include "absl/status/statusor.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/cluster.h"

namespace sim {

// Returns the Pod in `create` with defaults applied. Errors: Forbidden.
absl::StatusOr<std::shared_ptr<lifecycle::api::Pod>> AdmitPod(
    const Cluster& cluster, const lifecycle::api::Request& create);

}  // namespace sim

#endif  // SIM_APISERVER_POD_ADMISSION_H_
