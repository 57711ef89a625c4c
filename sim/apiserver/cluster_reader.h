// A World as whoever may read all of it sees it: objects with their versions.

#ifndef SIM_APISERVER_CLUSTER_READER_H_
#define SIM_APISERVER_CLUSTER_READER_H_

#include <string>
#include <vector>

#include "lifecycle/api/admission.h"
#include "sim/apiserver/cluster.h"

namespace sim {

// Direct reads of a cluster, for webhooks and for the server itself. The cluster outlives it.
class ClusterReader final : public lifecycle::api::DirectReader {
 public:
  explicit ClusterReader(const Cluster& cluster) : world_(cluster) {}

  lifecycle::api::AnyStored Read(const lifecycle::api::Key& key) const override;
  std::vector<lifecycle::api::AnyStored> List(lifecycle::api::Kind kind,
                                              const std::string& namespace_) const override;
  int64_t WallMs() const override { return world_.now_ms; }

 private:
  const Cluster& world_;
};

}  // namespace sim

#endif  // SIM_APISERVER_CLUSTER_READER_H_
