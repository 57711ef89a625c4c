// Executes the faults of a schedule, for a controller that may have changed since the recording.
//
// A schedule identifies faults by the targets of their writes
// (try/state/targets.h), so it does not depend on the order of unrelated writes, on generated
// names or on state hashes.

#ifndef TRY_SEARCH_REPLAYER_H_
#define TRY_SEARCH_REPLAYER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "try/sandbox/runner.h"
#include "try/search/planner.h"
#include "try/search/schedule.h"

namespace try_ {

// Returns the run's record. Errors: Unavailable if a sandbox failed; Cancelled if interrupted.
absl::StatusOr<const RunRecord*> Execute(const RunRequest& request, Runner& runner);

// Returns whether an action plans the fault with this index in one list with the one before it.
bool JoinsPrevious(const Faults& faults, size_t index);

class Replayer {
 public:
  // `runner` and `snapshots` must outlive the replayer.
  Replayer(Runner& runner, SnapshotStore& snapshots, PlannerOptions options);

  // Executes a valid run, one fault at a time, with the random values of `seed`. A changed
  // controller may make more or fewer writes with the same target, so `any_occurrence` also injects
  // each fault at all of those. Returns at least one run, and that with the recorded occurrences
  // first. Errors: FailedPrecondition if a write did not occur or a fault did not fire, in which
  // case another seed may succeed; Unavailable if a sandbox failed; Cancelled if interrupted.
  absl::StatusOr<std::vector<const RunRecord*>> Follow(const schedule::Run& saved, uint32_t seed,
                                                       bool any_occurrence);

  // Returns the requests that add `wanted` to `run`, which is one list of an action, as a schedule
  // has it. `known_names` are as in schedule::Run.
  std::vector<RunRequest> Candidates(const RunRecord& run, const Faults& wanted,
                                     const Texts& known_names, bool any_occurrence) const;

  const Planner& planner() const { return planner_; }
  Runner& runner() { return runner_; }

 private:
  absl::StatusOr<std::vector<const RunRecord*>> FollowVariant(schedule::Run saved, uint32_t seed,
                                                              bool any_occurrence);

  Runner& runner_;
  SnapshotStore& snapshots_;
  const Planner planner_;
};

}  // namespace try_

#endif  // TRY_SEARCH_REPLAYER_H_
