#include "try/clock/commands.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <new>

#include "base/status_macros.h"
#include "try/clock/filter.h"
#include "try/clock/tracer.h"

namespace try_::clock {
namespace {

constexpr Nanos kCpuSamplingPeriod = 100 * kMillisecond;

absl::Status SystemError(const std::string& problem, int number = errno) {
  return absl::UnavailableError(problem + ": " + std::strerror(number));
}

sigset_t SignalSet(std::initializer_list<int> signals) {
  sigset_t set;
  sigemptyset(&set);
  for (int signal : signals) sigaddset(&set, signal);
  return set;
}

bool Send(int64_t value) { return write(STDOUT_FILENO, &value, sizeof value) == sizeof value; }

// Sends SIGRTMIN to the tracer, which responds in kind with the result of Tracer::Attach.
absl::Status RequestTracing(pid_t tracer) {
  prctl(PR_SET_PTRACER, tracer, 0, 0, 0);  // Yama otherwise permits only ancestors.
  const sigset_t awaited = SignalSet({SIGRTMIN});
  sigset_t original;
  sigprocmask(SIG_BLOCK, &awaited, &original);
  if (sigqueue(tracer, SIGRTMIN, {}) != 0) return SystemError("cannot reach the tracer");
  siginfo_t response;
  const timespec limit = {60, 0};
  while (sigtimedwait(&awaited, &response, &limit) < 0) {
    if (errno != EINTR) return SystemError("the tracer did not respond");
  }
  sigprocmask(SIG_SETMASK, &original, nullptr);
  return response.si_int == 0 ? absl::OkStatus() : SystemError("ptrace is denied", response.si_int);
}

void HandleSignals(int signals, Tracer& tracer) {
  signalfd_siginfo received[8];
  const ssize_t count = read(signals, received, sizeof received) / ssize_t{sizeof received[0]};
  for (ssize_t i = 0; i < count; ++i) {
    if (received[i].ssi_signo == SIGCHLD) continue;
    sigqueue(received[i].ssi_pid, SIGRTMIN, {.sival_int = tracer.Attach(received[i].ssi_pid)});
  }
  // Collect the stops before resuming any thread, so that a busy one cannot starve the others.
  std::vector<std::pair<pid_t, int>> stops;
  int status;
  for (pid_t id; (id = waitpid(-1, &status, __WALL | WNOHANG)) > 0;) stops.emplace_back(id, status);
  for (const auto& [id, stop] : stops) tracer.Handle(id, stop);
}

void ServeRequests(int signals, Tracer& tracer, const Page& page) {
  for (Nanos sampled = 0;;) {
    pollfd sources[] = {{signals, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    poll(sources, std::size(sources), kCpuSamplingPeriod / kMillisecond);
    if (sources[0].revents != 0) HandleSignals(signals, tracer);
    if (sources[1].revents != 0) {
      Nanos length;
      if (read(STDIN_FILENO, &length, sizeof length) != sizeof length) return;
      tracer.Jump(length);
      if (!Send(page.Now())) return;
    }
    if (const Nanos now = ReadClock(CLOCK_MONOTONIC); now - sampled >= kCpuSamplingPeriod) {
      sampled = now;
      tracer.ChargeCpuTime();
    }
    tracer.FireDue();
  }
}

}  // namespace

absl::Status Serve() {
  // Processes that root starts may switch to another user.
  const int segment = shmget(IPC_PRIVATE, sizeof(Page), geteuid() == 0 ? 0666 : 0600);
  if (segment < 0) return SystemError("cannot create shared memory");
  void* memory = shmat(segment, nullptr, 0);
  shmctl(segment, IPC_RMID, nullptr);  // Linux lets processes attach it until the last one exits.
  if (memory == reinterpret_cast<void*>(-1)) return SystemError("cannot attach shared memory");
  Page& page = *new (memory) Page;
  page.Advance(ReadClock(CLOCK_MONOTONIC));
  ASSIGN_OR_RETURN(VdsoPatch patch, VdsoPatch::Prepare(segment));
  Tracer tracer(page, std::move(patch));

  std::signal(SIGPIPE, SIG_IGN);
  const sigset_t handled = SignalSet({SIGCHLD, SIGRTMIN});
  sigprocmask(SIG_BLOCK, &handled, nullptr);
  const int signals = signalfd(-1, &handled, SFD_NONBLOCK);
  if (signals < 0) return SystemError("cannot create a signalfd");
  if (Send(segment)) ServeRequests(signals, tracer, page);
  return absl::OkStatus();
}

absl::Status Run(pid_t tracer, Scope scope, char** command) {
  RETURN_IF_ERROR(RequestTracing(tracer));
  if (scope == Scope::kClocksAndTimeouts) RETURN_IF_ERROR(InstallFilter());
  execvp(command[0], command);
  return SystemError(command[0]);
}

absl::Status Check() {
  const Nanos before = ReadClock(CLOCK_MONOTONIC);
  timespec unused;
  if (syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &unused) != 0) {
    return SystemError("the tracer cannot access a process's memory");
  }
  if (ReadClock(CLOCK_MONOTONIC) == before + 2 * kReadingCost) return absl::OkStatus();
  return absl::UnavailableError("patching the vDSO had no effect");
}

}  // namespace try_::clock
