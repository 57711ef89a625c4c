// The subcommands of the clock program, which main.cc describes. Error messages name the kernel
// feature that is unavailable.

#ifndef TRY_CLOCK_COMMANDS_H_
#define TRY_CLOCK_COMMANDS_H_

#include <sys/types.h>

#include "absl/status/status.h"

namespace try_::clock {

// Runs the tracer until standard input is closed.
absl::Status Serve();

enum class Scope { kClocksAndTimeouts, kWallClock };

// Puts this process on the clock of the process `tracer`, and replaces it with the null-terminated
// `command`. Returns only on error.
absl::Status Run(pid_t tracer, Scope scope, char** command);

// Succeeds if this process's vDSO and system calls both read the virtual clock.
absl::Status Check();

}  // namespace try_::clock

#endif  // TRY_CLOCK_COMMANDS_H_
