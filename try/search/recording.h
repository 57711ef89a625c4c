// Executes a history again exactly, without the oracles, and compares the traces.
//
// A recording is JSON with each run's fault, crash point and a short digest of each line of its
// trace.

#ifndef TRY_SEARCH_RECORDING_H_
#define TRY_SEARCH_RECORDING_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/oracles/json.h"
#include "try/oracles/snapshot.h"
#include "try/search/worker_pool.h"

namespace try_ {

// Returns the recording of a history, whose logs must not have been discarded.
Json RecordingOf(const History& history, const RunRecord& reference, const WorkerPool& pool,
                 const SnapshotStore& snapshots);

// Executes a recording once, and the run without faults unless it begins with that. Both start from
// the initial snapshot `start`. Errors: FailedPrecondition, with the first request that differs, or
// if the recording is malformed; Unavailable if a sandbox failed; Cancelled if interrupted.
absl::StatusOr<History> Repeat(const Json& recording, const std::string& start, WorkerPool& pool,
                               SnapshotStore& snapshots);

// Describes the first line in which two executions of a run differ, such as "request 12, PUT
// /api/…".
std::optional<std::string> FirstDifference(const RunRecord& a, const RunRecord& b,
                                           const SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_RECORDING_H_
