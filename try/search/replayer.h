// Executes the faults of a schedule, for a controller that may have changed since the recording.
//
// A schedule identifies faults and crash points by the targets of their writes
// (try/state/targets.h), so it does not depend on the order of unrelated writes, on generated
// names or on state hashes.

#ifndef TRY_SEARCH_REPLAYER_H_
#define TRY_SEARCH_REPLAYER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "try/sandbox/runner.h"
#include "try/search/planner.h"
#include "try/search/schedule.pb.h"

namespace try_ {

// Returns DescribedRun of the run's result. Errors: Unavailable if a sandbox failed; Cancelled if
// interrupted.
absl::StatusOr<Segment> Execute(const RunRequest& request, Runner& runner);

class Replayer {
 public:
  // `runner` and `snapshots` must outlive the replayer.
  Replayer(Runner& runner, SnapshotStore& snapshots, PlannerOptions options);

  // Executes the valid runs of `schedule` with the random values of `seed`. A changed controller
  // may make more or fewer writes with the same target, so `any_occurrence` also injects each fault
  // at all of those. Returns at least one history, and that with the recorded occurrences first.
  // Errors: FailedPrecondition if a write did not occur or a fault did not fire, in which case
  // another seed may succeed; Unavailable if a sandbox failed; Cancelled if interrupted.
  absl::StatusOr<std::vector<History>> Follow(const schedule::Schedule& schedule, uint32_t seed,
                                              bool any_occurrence);

 private:
  absl::StatusOr<std::vector<Segment>> ExecuteAfter(const History& history,
                                                    const schedule::Run& run, uint32_t seed,
                                                    bool any_occurrence);
  std::vector<Segment> EndsOf(const Segment& whole, const schedule::Run& run, bool any_occurrence);
  absl::StatusOr<std::vector<RunRequest>> RunsAfter(const History& history, uint32_t seed);

  Runner& runner_;
  SnapshotStore& snapshots_;
  const Planner planner_;
};

}  // namespace try_

#endif  // TRY_SEARCH_REPLAYER_H_
