// `stopgap try`: crash-tests a user's controller against a real API server.

#ifndef TRY_TRY_H_
#define TRY_TRY_H_

#include "absl/status/statusor.h"
#include "engine/path.h"
#include "try/options.h"

namespace try_ {

// The `design` field of the schedules that `try` saves. The ./stopgap launcher also matches it.
inline constexpr char kTryDesign[] = "live";

// Runs a fault-injection campaign, prints the report, writes the requested files and returns the
// exit code (see docs/try/guide.md). Returns an error for unusable paths.
absl::StatusOr<int> RunTry(TryOptions options);

// As RunTry, but injects only the faults in `path` and prints the timeline. Returns an error if the
// controller diverges from `path`.
absl::StatusOr<int> ReplayTry(TryOptions options, engine::Path path);

}  // namespace try_

#endif  // TRY_TRY_H_
