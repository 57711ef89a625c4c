// Extension points through which the API server queries and updates simulation state outside the
// object store.
//
// The defaults suit a simulation that has no such state.

#ifndef SIM_APISERVER_HOOKS_H_
#define SIM_APISERVER_HOOKS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "sim/apiserver/cluster.h"

namespace sim {

class StoreHooks {
 public:
  virtual ~StoreHooks() = default;

  // Returns true if state outside the store refers to `word`, which then cannot be reused as a UID.
  virtual bool IsNamed(const Cluster& /*cluster*/, absl::string_view /*word*/) const {
    return false;
  }
  // Returns the largest version of the object that any client holds, or 0 if none does.
  virtual lifecycle::api::Version LargestHeldVersion(const Cluster& /*cluster*/,
                                                     const lifecycle::api::Key& /*key*/) const {
    return 0;
  }
  // Returns true if the namespace is being deleted. Its objects are then collected, and no object
  // can
  // be created in it.
  virtual bool IsTerminating(const Cluster& /*cluster*/, const std::string& /*namespace_*/) const {
    return false;
  }

  // Returns the names of the containers that third-party admission adds to a new Pod.
  virtual std::vector<std::string> InjectedContainers(const Cluster& /*cluster*/) const {
    return {};
  }
  // Validates an update of a custom resource. Errors: Invalid.
  virtual absl::Status ValidateChange(const lifecycle::api::Key& /*key*/,
                                      const google::protobuf::Message& /*before*/,
                                      const google::protobuf::Message& /*after*/) const {
    return absl::OkStatus();
  }
  // Returns the object of a status write without the fields that its CRD does not define.
  virtual lifecycle::api::MessagePtr Prune(const Cluster& /*cluster*/,
                                           lifecycle::api::MessagePtr sent) const {
    return sent;
  }
  // Called before Stored when `user` changes an object other than through the status subresource.
  virtual void Written(Cluster& /*cluster*/, Handle /*before*/, Handle /*after*/,
                       const std::string& /*user*/) const {}
  // Called after every change to the store. `before` is null for a create, and `after` for a
  // removal.
  virtual void Stored(Cluster& /*cluster*/, Handle /*before*/, Handle /*after*/) const {}
};

// Returns the UID for the next object created under `key`: MakeUid(key, n) for the smallest n whose
// UID is not in use.
std::string NextUid(const Cluster& cluster, const lifecycle::api::Key& key,
                    const StoreHooks& hooks);

}  // namespace sim

#endif  // SIM_APISERVER_HOOKS_H_
