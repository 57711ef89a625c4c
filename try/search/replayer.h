// Executes a schedule again from the initial snapshot.
//
// A schedule names faults and crash points by the labels of their writes (live/targets.h), so it
// does not depend on the order of unrelated writes, on generated names or on state hashes.

#ifndef LIVE_REPLAYER_H_
#define LIVE_REPLAYER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "live/planner.h"
#include "live/runner.h"
#include "model/engine/path.h"

namespace live {

// Returns the schedule of `history`, with one entry per segment.
model::Path PathOf(const History& history);

class Replayer {
 public:
  // `runner` and `snapshots` must outlive the replayer.
  Replayer(Runner& runner, SnapshotStore& snapshots, PlannerOptions options);

  // Executes `path` once. Calls with the same `attempt` share the runs that they have in common.
  // Errors: FailedPrecondition if a write did not occur or a fault did not fire, in which case
  // another attempt may succeed; Unavailable if a sandbox failed; Cancelled if interrupted.
  absl::StatusOr<History> Execute(const model::Path& path, uint32_t attempt);

 private:
  absl::StatusOr<RunRequest> FindRun(const History& history, const std::string& label,
                                     uint32_t attempt);
  absl::StatusOr<Segment> Run(const RunRequest& request);

  Runner& runner_;
  SnapshotStore& snapshots_;
  const Planner planner_;
};

}  // namespace live

#endif  // LIVE_REPLAYER_H_
