#include "try/commands/build.h"

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/command.h"
#include "base/subprocess.h"

namespace try_ {

bool RunBuild(const std::string& command, absl::Duration period) {
  base::Warn("building: " + command);
  const absl::StatusOr<pid_t> pid =
      base::Spawn({"sh", "-c", command}, {.stdout_fd = STDERR_FILENO, .stderr_file = ""});
  if (!pid.ok()) return false;
  if (const int fd = static_cast<int>(syscall(SYS_pidfd_open, *pid, 0)); fd >= 0) {
    pollfd ended = {.fd = fd, .events = POLLIN, .revents = 0};
    const int period_ms = static_cast<int>(absl::ToInt64Milliseconds(period));
    for (int periods = 1; poll(&ended, 1, period_ms) == 0; ++periods)
      base::Warn("still building after " + absl::FormatDuration(period * periods));
    close(fd);
  }
  return base::Wait(*pid).code == 0;
}

}  // namespace try_
