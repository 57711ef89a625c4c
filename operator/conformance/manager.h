// Runs the unmodified manager one pass at a time, and compares each of its writes.
//
// Two replicas run. One never becomes leader and serves the webhooks. The other runs the
// controllers, and the sandbox holds its requests. A pass begins by reading its resource, so
// rejecting that read prevents a pass that the schedule does not have.
//
// Errors: as in mirror.h.

#ifndef OPERATOR_CONFORMANCE_MANAGER_H_
#define OPERATOR_CONFORMANCE_MANAGER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "operator/conformance/cluster.h"
#include "operator/conformance/mirror.h"
#include "operator/conformance/trace.h"

namespace conformance {

class Manager {
 public:
  // All arguments must outlive the manager. `server` is the simulated one.
  Manager(Cluster& cluster, Mirror& mirror, const sim::ApiServer& server)
      : cluster_(cluster), mirror_(mirror), server_(server) {}

  // Kills both replicas, and starts `program` with the flags for `configuration`.
  absl::Status Restart(const std::string& program,
                       const lifecycle::api::Configuration& configuration);

  // Serves the manager's requests until it is idle, without allowing a pass.
  absl::Status Settle();

  // Runs one pass with the faults of `pass`, which starts in `before`. After a crash, the caller
  // must call Restart.
  absl::Status RunPass(const Pass& pass, const sim::World& before);

  // Returns the end of the controllers' log, without the passes that were prevented.
  std::vector<std::string> LastLogLines() const;

 private:
  // Counts of finished passes, from the manager's metrics.
  struct Finished {
    int64_t all = 0;
    int64_t succeeded = 0;
  };
  absl::StatusOr<Finished> CountPasses(lifecycle::api::Kind kind);
  absl::Status Trigger(const lifecycle::api::Key& resource);
  absl::Status Reject(const HttpMessage& request, const absl::Status& error);
  absl::Status Forward(const HttpMessage& request);
  absl::Status ServeLog(const HttpMessage& request, const sim::World& world);
  absl::Status ServeWrite(const HttpMessage& request, const model::SentWrite& sent, bool crashes);

  Cluster& cluster_;
  Mirror& mirror_;
  const sim::ApiServer& server_;
  int64_t triggers_ = 0;
};

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_MANAGER_H_
