// `stopgap try`: crash-tests a user's controller against a real API server.

#ifndef CLI_TRY_TRY_H_
#define CLI_TRY_TRY_H_

#include "absl/status/statusor.h"
#include "cli/common/options.h"
#include "model/engine/path.h"

namespace cli {

// The `design` field of the schedules that `try` saves. The ./stopgap launcher also matches it.
inline constexpr char kTryDesign[] = "live";

// Runs a fault-injection campaign, prints the report, writes the requested files and returns the
// exit code (see docs/try/guide.md). Returns an error for unusable paths.
absl::StatusOr<int> RunTry(TryOptions options);

// As RunTry, but injects only the faults in `path` and prints the timeline. Returns an error if the
// controller diverges from `path`.
absl::StatusOr<int> ReplayTry(TryOptions options, model::Path path);

}  // namespace cli

#endif  // CLI_TRY_TRY_H_
