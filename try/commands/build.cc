#include "try/commands/build.h"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <vector>

#include "base/command.h"
#include "base/subprocess.h"

namespace try_ {
namespace {

// The build stays in our process group, so that it can prompt on the terminal.
void TerminateWithDescendants(pid_t root) {
  std::vector<pid_t> all = {root};
  for (size_t at = 0; at < all.size(); ++at) {
    kill(all[at], SIGSTOP);  // It must not start further children.
    std::error_code error;
    for (const auto& task :
         std::filesystem::directory_iterator(absl::StrCat("/proc/", all[at], "/task"), error)) {
      std::ifstream children(task.path() / "children");
      for (pid_t child = 0; children >> child;) all.push_back(child);
    }
  }
  for (const int signal : {SIGTERM, SIGCONT}) {
    for (const pid_t pid : all) kill(pid, signal);
  }
}

// Returns once the process has ended, or has been told to. A signal that has come meanwhile then
// has its usual effect.
void Await(pid_t pid, absl::Duration period) {
  sigset_t ending, before;
  sigemptyset(&ending);
  for (const int signal : {SIGHUP, SIGINT, SIGTERM}) {
    struct sigaction action = {};
    if (sigaction(signal, nullptr, &action) == 0 && action.sa_handler != SIG_IGN)
      sigaddset(&ending, signal);
  }
  sigprocmask(SIG_BLOCK, &ending, &before);
  std::array<pollfd, 2> events = {
      {{.fd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0)), .events = POLLIN, .revents = 0},
       {.fd = signalfd(-1, &ending, SFD_CLOEXEC), .events = POLLIN, .revents = 0}}};
  const int period_ms = static_cast<int>(absl::ToInt64Milliseconds(period));
  for (int periods = 1; events[0].fd >= 0 && poll(events.data(), events.size(), period_ms) == 0;
       ++periods)
    base::Warn("still building after " + absl::FormatDuration(period * periods));
  if (events[1].revents != 0) TerminateWithDescendants(pid);
  for (const pollfd& event : events) close(event.fd);
  sigprocmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace

bool RunBuild(const std::string& command, absl::Duration period) {
  base::Warn("building: " + command);
  const absl::StatusOr<pid_t> pid =
      base::Spawn({"sh", "-c", command}, {.stdout_fd = STDERR_FILENO, .stderr_file = ""});
  if (!pid.ok()) return false;
  Await(*pid, period);
  return base::Wait(*pid).code == 0;
}

}  // namespace try_
