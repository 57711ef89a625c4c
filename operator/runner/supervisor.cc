#include "operator/runner/supervisor.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/time/clock.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "lifecycle/api/frame.h"
#include "operator/runner/operations.h"
#include "operator/runner/report.h"

namespace ptah_runner {
namespace {

sigset_t AwaitedSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  sigaddset(&signals, SIGTERM);
  return signals;
}

// Appends each saved frame to the file `frames`.
[[noreturn]] void RunChild(const Settings& settings, pid_t parent, int frames) {
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(1);
  const sigset_t signals = AwaitedSignals();
  sigprocmask(SIG_UNBLOCK, &signals, nullptr);
  Perform(settings, [&](const api::FramePayload& frame) {
    const std::string text = api::RenderFrame(frame);
    if (write(frames, text.data(), text.size()) != std::ssize(text)) _exit(1);
  });
  _exit(0);
}

void AwaitChild(const Settings& settings, pid_t child) {
  const sigset_t signals = AwaitedSignals();
  const absl::Duration kill_delay =
      absl::Seconds(settings.grace_seconds) * api::kStopShareNumerator / api::kStopShareDenominator;
  absl::Time stop_at = settings.execution_not_after;
  bool is_signalled = false;
  while (waitpid(child, nullptr, WNOHANG) == 0) {
    const absl::Time now = absl::Now();
    if (now >= stop_at && !std::exchange(is_signalled, true)) kill(child, SIGTERM);
    if (now >= stop_at + kill_delay) kill(child, SIGKILL);
    // The deadlines are on the wall clock, which can jump during a longer wait.
    const timespec interval = absl::ToTimespec(absl::Milliseconds(100));
    if (sigtimedwait(&signals, nullptr, &interval) == SIGTERM) stop_at = std::min(stop_at, now);
  }
}

// An error means that the database was not changed.
absl::StatusOr<api::FramePayload> RunInChild(const Settings& settings) {
  RETURN_IF_ERROR(Validate(settings));
  if (absl::Now() >= settings.dispatch_not_after) {
    return Failure(api::error_code::kDispatchDeadlineExceeded,
                   "the Pod started after its dispatch deadline");
  }
  const int frames = memfd_create("frames", 0);
  const pid_t parent = getpid(), child = frames < 0 ? -1 : fork();
  if (child < 0) return Failure("RunFailed", "cannot start a child process");
  if (child == 0) RunChild(settings, parent, frames);
  AwaitChild(settings, child);
  std::string saved(lseek(frames, 0, SEEK_END), '\0');
  STOPGAP_CHECK(pread(frames, saved.data(), saved.size(), 0) == std::ssize(saved), "short read");
  close(frames);
  if (saved.empty()) return Failure("Stopped", "the operation was stopped and changed nothing");
  const api::FrameResult last =
      api::ParseFrame(saved, {settings.operation, settings.operation_id, kProtocolVersion});
  // Without a frame, the manager treats the outcome as unknown.
  STOPGAP_CHECK(last.ok(), last.why);
  return last.payload;
}

}  // namespace

api::FramePayload Supervise(const Settings& settings) {
  const sigset_t signals = AwaitedSignals();
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  const absl::StatusOr<api::FramePayload> frame = RunInChild(settings);
  return frame.ok() ? *frame : WithResult(NewFrame(settings), frame.status());
}

}  // namespace ptah_runner
