// `stopgap replay` for the schedules and regressions of `try`.
// See: docs/try/findings.md#replaying-a-schedule

#ifndef TRY_COMMANDS_REPLAY_H_
#define TRY_COMMANDS_REPLAY_H_

#include "absl/status/statusor.h"
#include "try/commands/options.h"

namespace try_ {

// Injects only the faults of the saved triggers, prints the report and returns the exit code. That
// is kExitDiverged if no trigger fails but one is not reached. With `pause_at`, then serves the
// cluster as it was after that step. Errors: as ReadSchedules and PrepareReplay.
absl::StatusOr<int> ReplayTry(const ReplayOptions& options);

}  // namespace try_

#endif  // TRY_COMMANDS_REPLAY_H_
