// The admission plugins that modify a new Pod in a default kube-apiserver: LimitRanger,
// ServiceAccount, Priority, DefaultTolerationSeconds and RuntimeClass. They run in that order,
// before webhooks. tests/gate/objects_test.py compares them with a real server's.
//
// See: docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_APISERVER_POD_ADMISSION_H_
#define SIM_APISERVER_POD_ADMISSION_H_

#include "absl/status/statusor.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/cluster.h"

namespace sim {

// Returns the Pod in `create` with defaults applied. The server passes only the objects of
// the kinds for which api::ShapesPods() holds. Errors: Forbidden.
absl::StatusOr<std::shared_ptr<lifecycle::api::Pod>> AdmitPod(
    const Cluster& cluster, const lifecycle::api::Request& create);

}  // namespace sim

#endif  // SIM_APISERVER_POD_ADMISSION_H_
