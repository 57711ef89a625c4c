#include "try/clock/tracer.h"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <fstream>

namespace try_::clock {
namespace {

// The CPU time that a process may use between two jumps while the clock stands still.
constexpr Nanos kFreeCpuTime = 500 * kMillisecond;

constexpr int kSyscallStop = SIGTRAP | 0x80;

// Emulates the system calls that read a clock without the vDSO.
std::optional<int64_t> EmulateReading(Tracee& tracee, Page& page) {
  const uint64_t first = tracee.argument(0), second = tracee.argument(1);
  if (tracee.call() == SYS_clock_gettime && Contains(kAllClocks, first)) {
    return tracee.WriteTime(second, page.Read(first), 1) ? 0 : -EFAULT;
  }
  if (tracee.call() == SYS_gettimeofday && first != 0) {
    const uint64_t utc = 0;
    if (second != 0 && !tracee.Write(second, &utc, sizeof utc)) return -EFAULT;
    return tracee.WriteTime(first, page.Read(CLOCK_REALTIME), kMicrosecond) ? 0 : -EFAULT;
  }
  if (tracee.call() == SYS_time) {
    const int64_t seconds = page.Read(CLOCK_REALTIME) / kSecond;
    return first == 0 || tracee.Write(first, &seconds, sizeof seconds) ? seconds : -EFAULT;
  }
  return std::nullopt;
}

bool HasHandler(pid_t id, int signal) {
  return (ProcField(id, "status", "SigCgt:", 16).value_or(0) >> (signal - 1) & 1) != 0;
}

// A process that silently ran in real time would appear to have no timers.
void KillOnError(pid_t process, const absl::Status& status) {
  if (status.ok()) return;
  std::ofstream(ProcPath(process, "fd/2"), std::ios::app)
      << "virtual clock: " << status.message() << "\n";
  kill(process, SIGKILL);
}

}  // namespace

Nanos ReadClock(clockid_t id) {
  timespec time = {};
  clock_gettime(id, &time);  // This program implements a clock. NOLINT(clock)
  return time.tv_sec * kSecond + time.tv_nsec;
}

int Tracer::Attach(pid_t process) {
  constexpr long kOptions = PTRACE_O_EXITKILL | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
                            PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC | PTRACE_O_TRACESECCOMP |
                            PTRACE_O_TRACESYSGOOD;
  return ptrace(PTRACE_SEIZE, process, nullptr, kOptions) == 0 ? 0 : errno;
}

void Tracer::Handle(pid_t id, int status) {
  if (!WIFSTOPPED(status)) {
    threads_.erase(id);
    timers_.Forget(id);
    return;
  }
  Thread& thread = threads_[id];
  const int event = status >> 16, signal = WSTOPSIG(status);
  if (event == PTRACE_EVENT_STOP && signal != SIGTRAP) {  // Stopped until SIGCONT.
    ptrace(PTRACE_LISTEN, id, nullptr, nullptr);
    return;
  }
  long deliver = 0;
  if (event == PTRACE_EVENT_SECCOMP) {
    EnterCall(Tracee(id), thread);
  } else if (event == PTRACE_EVENT_EXEC) {
    BeginExec(Tracee(id), thread);
  } else if (signal == kSyscallStop) {
    LeaveCall(Tracee(id), thread);
  } else if (event == 0 && signal == SIGTRAP && thread.entry) {
    FinishExec(Tracee(id), thread);
  } else if (event == 0) {
    deliver = signal;
    if (thread.restart_deadline && HasHandler(id, signal)) thread.restart_deadline.reset();
  }
  ptrace(thread.wait ? PTRACE_SYSCALL : PTRACE_CONT, id, nullptr, deliver);
}

void Tracer::EnterCall(Tracee tracee, Thread& thread) {
  thread.clocks = kAllClocks;
  const std::optional<Nanos> restart_deadline = std::exchange(thread.restart_deadline, {});
  std::optional<int64_t> result = EmulateReading(tracee, page_);
  if (!result) result = timers_.Emulate(tracee);
  if (result) return tracee.SkipCall(*result);
  thread.wait = BeginWait(tracee, page_);
  thread.woken = false;
  if (thread.wait && restart_deadline) thread.wait->deadline = *restart_deadline;
}

void Tracer::LeaveCall(Tracee tracee, Thread& thread) {
  const std::optional<Wait> wait = std::exchange(thread.wait, {});
  if (wait && EndWait(tracee, *wait, page_.Now())) thread.restart_deadline = wait->deadline;
}

void Tracer::BeginExec(Tracee tracee, Thread& thread) {
  unsigned long former_id = 0;  // A thread that calls exec takes the main thread's id.
  ptrace(PTRACE_GETEVENTMSG, tracee.id(), nullptr, &former_id);
  if (static_cast<pid_t>(former_id) != tracee.id()) threads_.erase(former_id);
  thread = {};
  thread.entry = tracee.registers();
  thread.clocks = kWallClocks;  // Unless the seccomp filter leads to EnterCall.
  KillOnError(tracee.id(), patch_.Begin(tracee));
}

void Tracer::FinishExec(Tracee tracee, Thread& thread) {
  KillOnError(tracee.id(), patch_.Finish(tracee, thread.clocks));
  tracee.registers() = *std::exchange(thread.entry, {});
  tracee.registers().rax = 0;  // The result of exec.
  tracee.StoreRegisters();
}

void Tracer::Jump(Nanos length) {
  page_.Advance(length);
  for (auto& [id, thread] : threads_) thread.cpu_time_at_jump.reset();
  FireDue();
}

void Tracer::FireDue() {
  const Nanos now = page_.Now();
  Nanos next = timers_.Fire(now);
  for (auto& [id, thread] : threads_) {
    if (!thread.wait || thread.woken) continue;
    thread.woken = thread.wait->deadline <= now;
    if (thread.woken) {
      ptrace(PTRACE_INTERRUPT, id, nullptr, nullptr);
    } else {
      next = std::min(next, thread.wait->deadline);
    }
  }
  page_.SetNextDeadline(next);
}

void Tracer::ChargeCpuTime() {
  Nanos charge = 0;
  for (auto& [id, thread] : threads_) {
    clockid_t cpu;
    if (thread.clocks != kAllClocks || clock_getcpuclockid(id, &cpu) != 0) continue;
    const Nanos before = std::exchange(thread.cpu_time, ReadClock(cpu));
    if (!thread.cpu_time_at_jump) thread.cpu_time_at_jump = thread.cpu_time;
    const Nanos charged_from = std::max(before, *thread.cpu_time_at_jump + kFreeCpuTime);
    charge = std::max(charge, thread.cpu_time - charged_from);
  }
  page_.Advance(charge);
}

}  // namespace try_::clock
