// Read-only, uncached access to the objects of a Cluster.

#ifndef SIM_APISERVER_CLUSTER_READER_H_
#define SIM_APISERVER_CLUSTER_READER_H_

#include <string>
#include <vector>

#include "lifecycle/api/admission.h"
#include "sim/apiserver/cluster.h"

namespace sim {

// Used by webhooks and admission plugins. `cluster` must outlive the reader.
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
