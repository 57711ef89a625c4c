// Executes a run again exactly, without the oracles, and compares the traces.
//
// The recording in a schedule (schedule.proto) holds the run's seed and a short digest of each line
// of its trace.

#ifndef TRY_SEARCH_RECORDING_H_
#define TRY_SEARCH_RECORDING_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/search/planner.h"
#include "try/search/schedule.pb.h"
#include "try/search/worker_pool.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns a schedule with `run` and its recording. Its log must not have been discarded.
schedule::Schedule RecordedScheduleOf(const RunRecord& run, const RunRecord& reference,
                                      const WorkerPool& pool, SnapshotStore& snapshots);

struct Repetition {
  const RunRecord* run;
  const RunRecord* reference;
};

// Executes the valid run of a schedule once, and the run without faults unless it is that.
// Errors: FailedPrecondition, with the first request that
// differs; Unavailable if a sandbox failed; Cancelled if interrupted.
absl::StatusOr<Repetition> Repeat(const schedule::Schedule& schedule, const PlannerOptions& options,
                                  WorkerPool& pool, SnapshotStore& snapshots);

// Describes the first line in which two executions of a run differ, such as "request 12, PUT
// /api/…".
std::optional<std::string> FirstDifference(const RunRecord& a, const RunRecord& b,
                                           const SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_RECORDING_H_
