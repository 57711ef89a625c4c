// The subcommands of the clock program, which main.cc describes. Error messages name the kernel
// feature that is unavailable.

#ifndef TRY_TRACER_COMMANDS_H_
#define TRY_TRACER_COMMANDS_H_

#include <string>

#include "absl/status/status.h"

namespace try_::tracer {

// Serves requests until standard input is closed.
absl::Status Serve(const std::string& page_path);

// Runs the null-terminated `command`, and exits with its code. Returns only on error.
// Where seccomp permits a listener, the UUIDs that it draws are Page::Uuid.
absl::Status RunWall(const std::string& page_path, char** command);

// Succeeds if this process's vDSO and system calls both read the virtual clock.
absl::Status Check();

}  // namespace try_::tracer

#endif  // TRY_TRACER_COMMANDS_H_
