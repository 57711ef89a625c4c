// Executes a schedule by its labels, for a controller that may have changed since the recording.
//
// A schedule names faults and crash points by the labels of their writes (try/search/targets.h), so
// it does not depend on the order of unrelated writes, on generated names or on state hashes.

#ifndef TRY_SEARCH_REPLAYER_H_
#define TRY_SEARCH_REPLAYER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "engine/path.h"
#include "try/sandbox/runner.h"
#include "try/search/planner.h"

namespace try_ {

// Returns the schedule of `history`, with one entry per segment.
engine::Path PathOf(const History& history);

// Returns DescribedRun of the run's result. Errors: Unavailable if a sandbox failed; Cancelled if
// interrupted.
absl::StatusOr<Segment> Execute(const RunRequest& request, Runner& runner);

class Replayer {
 public:
  // `runner` and `snapshots` must outlive the replayer.
  Replayer(Runner& runner, SnapshotStore& snapshots, PlannerOptions options);

  // Executes `path` with the random values of `seed`.
  // Errors: FailedPrecondition if a write did not occur or a fault did not fire, in which case
  // another seed may succeed; Unavailable if a sandbox failed; Cancelled if interrupted.
  absl::StatusOr<History> Follow(const engine::Path& path, uint32_t seed);

 private:
  absl::StatusOr<RunRequest> FindRun(const History& history, const std::string& label,
                                     uint32_t seed);

  Runner& runner_;
  SnapshotStore& snapshots_;
  const Planner planner_;
};

}  // namespace try_

#endif  // TRY_SEARCH_REPLAYER_H_
