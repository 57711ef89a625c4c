// The manager's Prometheus metrics.
//
// See: docs/operator.md#monitoring.

#ifndef OPERATOR_MANAGER_METRICS_H_
#define OPERATOR_MANAGER_METRICS_H_

#include <prometheus/registry.h>

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "lifecycle/api/kind.h"

namespace ptah::manager {

namespace api = lifecycle::api;

// All methods are thread-safe.
class Metrics {
 public:
  void RecordPass(api::Kind kind, const absl::Status& result, int64_t duration_ms);
  void RecordReview(api::Kind kind, const absl::Status& result);
  // Increments a counter that the lifecycle names.
  void Count(const std::string& name, const prometheus::Labels& labels);
  void SetLeader(bool is_leader);

  // Returns all metrics in Prometheus' text format.
  std::string Render() const;

 private:
  prometheus::Registry registry_;
};

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_METRICS_H_
