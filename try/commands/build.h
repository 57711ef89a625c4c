// Runs the command that builds the user's controller.

#ifndef TRY_COMMANDS_BUILD_H_
#define TRY_COMMANDS_BUILD_H_

#include <string>

#include "absl/time/time.h"

namespace try_ {

// Announces and runs a shell command with its output on standard error, and returns whether it
// succeeded. A cold `go build` is silent for minutes, so the time is printed after each `period`.
bool RunBuild(const std::string& command, absl::Duration period = absl::Seconds(30));

}  // namespace try_

#endif  // TRY_COMMANDS_BUILD_H_
