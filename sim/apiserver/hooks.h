// What the rest of a world tells the API server, and what it hears of it.
//
// The default is a world that has nothing but objects.

#ifndef SIM_APISERVER_HOOKS_H_
#define SIM_APISERVER_HOOKS_H_

#include <string>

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

  // Whether anything beside the stored objects names the word: then it is no new object's UID.
  virtual bool IsNamed(const Cluster& /*cluster*/, absl::string_view /*word*/) const {
    return false;
  }
  // Returns the largest version of the object that somebody holds who read it; 0 for none.
  virtual lifecycle::api::Version LargestHeldVersion(const Cluster& /*cluster*/,
                                                     const lifecycle::api::Key& /*key*/) const {
    return 0;
  }
  // What other people's admission puts into a Pod that is created.
  virtual void AdmitPod(const Cluster& /*cluster*/, lifecycle::api::PodSpec* /*pod*/) const {}
  // Whether an object of a kind that is not Kubernetes' own may be changed so. Errors: Invalid.
  virtual absl::Status ValidateChange(const lifecycle::api::Key& /*key*/,
                                      const google::protobuf::Message& /*before*/,
                                      const google::protobuf::Message& /*after*/) const {
    return absl::OkStatus();
  }
  // Returns what is stored of an object whose status was sent: a definition may lack fields of it.
  virtual lifecycle::api::MessagePtr Prune(const Cluster& /*cluster*/,
                                           lifecycle::api::MessagePtr sent) const {
    return sent;
  }
  // The user changed an object, and not its status alone. Called before Stored.
  virtual void Written(Cluster& /*cluster*/, Handle /*before*/, Handle /*after*/,
                       const std::string& /*user*/) const {}
  // The store changed. `before` or `after` is null for a create or a removal.
  virtual void Stored(Cluster& /*cluster*/, Handle /*before*/, Handle /*after*/) const {}
};

// Returns the UID that the server gives to the next object of this key: of (kind, namespace, name,
// n) with the smallest n that is free.
std::string NextUid(const Cluster& cluster, const lifecycle::api::Key& key,
                    const StoreHooks& hooks);

}  // namespace sim

#endif  // SIM_APISERVER_HOOKS_H_
