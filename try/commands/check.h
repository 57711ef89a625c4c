// `stopgap check`: executes only the runs without faults. See
// docs/try/requirements.md#the-reference-run.

#ifndef TRY_COMMANDS_CHECK_H_
#define TRY_COMMANDS_CHECK_H_

#include "absl/status/statusor.h"
#include "try/commands/options.h"

namespace try_ {

// Prints and saves each workload's reference run, and prints its plan. Returns the exit code that
// `try` would have if it found nothing. With `confirms`, it also edits the project file. Errors: as
// RunTry.
absl::StatusOr<int> RunCheck(const CheckOptions& options);

}  // namespace try_

#endif  // TRY_COMMANDS_CHECK_H_
