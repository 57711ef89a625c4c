// `stopgap try`: crash-tests a user's controller against a real API server. Each function prints
// the report, writes the requested files and returns the exit code (see docs/try/findings.md).

#ifndef TRY_COMMANDS_TRY_H_
#define TRY_COMMANDS_TRY_H_

#include "absl/status/statusor.h"
#include "reports/result.pb.h"
#include "try/commands/options.h"

namespace try_ {

// Builds the operator and tests the selected workloads. Errors: InvalidArgument for an invalid
// file, a failed build or unusable paths.
absl::StatusOr<int> RunTry(const TryOptions& options);

// Concludes the result of reports::MergeShards, and saves its schedules.
absl::StatusOr<int> FinishMerged(const reports::MergeOptions& options, reports::Result merged);

}  // namespace try_

#endif  // TRY_COMMANDS_TRY_H_
