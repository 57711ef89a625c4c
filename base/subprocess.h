// Starts child processes and waits for them.

#ifndef BASE_SUBPROCESS_H_
#define BASE_SUBPROCESS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace base {

struct SpawnOptions {
  // Descriptors for the child's standard input and output; -1 means /dev/null. The caller keeps
  // ownership.
  int stdin_fd = -1;
  int stdout_fd = -1;
  // Standard error is appended to this file, which is created with mode 0600 if missing. If it is
  // empty, the child shares that of this process.
  std::string stderr_file = "/dev/null";
  // Starts the child in its own process group, so that Ctrl-C in the terminal does not reach it.
  bool new_process_group = false;
};

// Starts `command` (program and arguments) with this process's environment. A program name without
// a slash is looked up in PATH. Returns the process id, which the caller must pass to Wait.
// Errors: InvalidArgument for an empty command; NotFound, with the reason, if it cannot be started.
absl::StatusOr<pid_t> Spawn(const std::vector<std::string>& command,
                            const SpawnOptions& options = {});

// How a child process ended.
struct ExitStatus {
  int code = -1;   // The exit code; -1 if a signal ended the process.
  int signal = 0;  // The signal that ended the process; 0 if it exited.
};

// Blocks until the child `pid` ends. Returns {-1, 0} if there is no such child.
ExitStatus Wait(pid_t pid);

}  // namespace base

#endif  // BASE_SUBPROCESS_H_
