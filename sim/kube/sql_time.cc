#include "sim/kube/sql_time.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "lifecycle/api/core.pb.h"
#include "sim/kube/job_controller.h"
#include "sim/state/actor.h"

namespace sim {

int64_t ShortOfTimeFromMs(const World& world, const PodRun& run, int64_t stop_at_ms) {
  const OperationTruth* apply = OperationOf(world, run.operation_id);
  if (apply == nullptr) return stop_at_ms;
  const lifecycle::api::Job* job = JobOf(world, run.pod->As<lifecycle::api::Pod>());
  const std::optional<int64_t> job_ends_ms = job == nullptr ? std::nullopt : DeadlineOf(*job);
  if (job_ends_ms && *job_ends_ms < stop_at_ms &&
      absl::c_linear_search(apply->job_orders, OrderOf(*job))) {
    stop_at_ms = *job_ends_ms;
  }
  return stop_at_ms - apply->sql_share_ms;
}

}  // namespace sim
