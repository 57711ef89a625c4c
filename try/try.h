// `stopgap try`: crash-tests a user's controller against a real API server. Each function prints
// the report, writes the requested files and returns the exit code (see docs/try/findings.md).

#ifndef TRY_TRY_H_
#define TRY_TRY_H_

#include "absl/status/statusor.h"
#include "reports/result.pb.h"
#include "try/options.h"

namespace try_ {

// Builds the operator and tests the selected workloads. Errors: InvalidArgument for an invalid
// file, a failed build or unusable paths.
absl::StatusOr<int> RunTry(const TryOptions& options);

// Tests a schedule's workload with only its faults, and prints the timeline. Known findings do not
// apply. With `pause_at`, then serves the cluster as it was after that step. Errors: as above and
// as PrepareReplay; FailedPrecondition if the controller diverges.
absl::StatusOr<int> ReplayTry(const ReplayOptions& replay);

// Concludes the result of reports::MergeShards, and saves its schedules.
int FinishMerged(const reports::MergeOptions& options, reports::Result merged);

}  // namespace try_

#endif  // TRY_TRY_H_
