#include "try/tracer/scheduler.h"

#include <linux/futex.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <vector>

#include "try/tracer/lost_input.h"
#include "try/tracer/spin.h"

namespace try_::tracer {
namespace {

// The real time between two checks of a thread that has not stopped.
constexpr suseconds_t kCheckPeriodUs = 4000;
// After this much CPU time without a stop, a thread is probed for a spin.
constexpr Nanos kFirstProbe = 50 * kMillisecond;
// After this much, a short loop is taken for a spin even if it counts.
constexpr Nanos kCountingStretch = 800 * kMillisecond;
// After this much, it is preempted wherever it is, because not every spin can be recognized.
constexpr Nanos kLongestStretch = 10 * kSecond;
// A thread that makes this many calls in a turn without blocking may be polling.
constexpr int kCallsMax = 10'000;
// The sleep of a preempted thread. Go's monitor preempts a goroutine that it sees for this long.
constexpr Nanos kTimeSlice = 10 * kMillisecond;
// A wait up to this long only lets the other threads run, and passes within the turn. A thread that
// keeps doing so is spinning for input, and sleeps instead.
constexpr Nanos kShortWait = 100 * kMicrosecond;
constexpr int kShortWaitsMax = 1000;
constexpr Nanos kSpinnerSleep = kMillisecond;
constexpr Nanos kLockPollPeriod = 10 * kMillisecond;

// A step takes as long as 10,000 instructions or more, so probes become rarer as they get longer.
Nanos ProbeTimeOf(int earlier_probes) {
  constexpr int kDoublingsMax = 8;
  const int doublings = std::min(2 * earlier_probes, kDoublingsMax);
  return std::min(kFirstProbe << doublings, kLongestStretch);
}

int ProbeStepsOf(Nanos stretch) {
  constexpr Nanos kTimePerStep = 100 * kMicrosecond;
  return std::min(stretch, kCountingStretch) / kTimePerStep;
}

void SetChecks(suseconds_t period_us) {
  const itimerval timer = {{0, period_us}, {0, period_us}};
  setitimer(ITIMER_REAL, &timer, nullptr);
}

Nanos CpuTimeOf(pid_t process) {
  clockid_t id = CLOCK_MONOTONIC;
  timespec time = {};
  clock_getcpuclockid(process, &id);
  clock_gettime(id, &time);  // NOLINT(clock)
  return time.tv_sec * kSecond + time.tv_nsec;
}

uint64_t SignalsOf(pid_t id, const char* field) {
  return ProcField(id, "status", field, 16).value_or(0);
}

bool IsCaught(pid_t id, int signal) { return (SignalsOf(id, "SigCgt:") >> (signal - 1) & 1) != 0; }

bool IsFutexWait(Tracee& call) {
  const int command = call.argument(1) & FUTEX_CMD_MASK;
  return call.call() == SYS_futex && (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET);
}

bool HasExpectedValue(Tracee& futex) {
  uint32_t value = 0;
  return futex.Read(futex.argument(0), &value, sizeof value) &&
         value == static_cast<uint32_t>(futex.argument(2));
}

uint32_t BitsOf(Tracee& futex) {
  const int command = futex.argument(1) & FUTEX_CMD_MASK;
  return command == FUTEX_WAIT_BITSET || command == FUTEX_WAKE_BITSET ? futex.argument(5) : ~0u;
}

// A process that is being killed has left its ptrace stop.
bool IsDying(pid_t id) {
  unsigned long unused;
  return ptrace(PTRACE_GETEVENTMSG, id, nullptr, &unused) != 0;
}

}  // namespace

Scheduler::Scheduler(Page& page, const VdsoPatch& patch, SourcePorts& ports,
                     const FileTimes& file_times, const Start& start)
    : page_(page),
      patch_(patch),
      ports_(ports),
      file_times_(file_times),
      first_(start.process),
      is_init_(start.is_init),
      entropy_(start.entropy),
      timers_(page) {
  if (start.order != 0) order_.emplace(start.order ^ start.entropy);
  struct sigaction action = {};
  action.sa_handler = [](int) {};  // Without SA_RESTART, so that it interrupts waitpid.
  sigaction(SIGALRM, &action, nullptr);
  Add(first_, first_);
  processes_[first_].identity = start.identity;
}

void Scheduler::Add(pid_t id, pid_t process) {
  if (id == process) processes_[id].handle = syscall(SYS_pidfd_open, id, 0);
  threads_.push_back({.id = id, .process = process, .stack_base = Tracee(id).registers().rsp});
}

bool Scheduler::CanRun(const Thread& thread) {
  return thread.id != 0 && (thread.state == State::kRunnable || thread.state == State::kReady ||
                            thread.state == State::kSignalled);
}

void Scheduler::Turn(Response& response) {
  flags_ = {};
  for (Thread& thread : threads_) thread.short_waits = thread.calls = 0;
  for (;;) {
    const auto next = Choose();
    if (next == threads_.end() && Wake()) continue;
    if (next == threads_.end()) break;
    if (!std::exchange(flags_.has_run, true)) SetChecks(kCheckPeriodUs);
    threads_.splice(threads_.end(), threads_, next);
    Run(*next);
    threads_.remove_if([](const Thread& thread) { return thread.id == 0; });
  }
  if (flags_.has_run) SetChecks(0);
  response = flags_;
}

Scheduler::Threads::iterator Scheduler::Choose() {
  const auto count = order_ ? std::ranges::count_if(threads_, CanRun) : 0;
  auto skipped = count > 1 ? order_->Next() % count : 0;
  return std::ranges::find_if(
      threads_, [&](const Thread& thread) { return CanRun(thread) && skipped-- == 0; });
}

// Wakes the threads whose wait is over, and returns whether there were any. Signals come first,
// because polling another process's signalfd discards its event.
bool Scheduler::Wake() {
  if (timers_.Fire(page_.Now())) may_have_signals_ = true;
  const bool checks_signals = std::exchange(may_have_signals_, false);
  for (Thread& thread : threads_) {
    if (thread.state != State::kWaiting) continue;
    const bool may_await_child = thread.wait->needs_kernel;
    if (checks_signals && (may_await_child || SignalsOf(thread.id, "ShdPnd:") != 0 ||
                           SignalsOf(thread.id, "SigPnd:") != 0)) {
      thread.state = State::kSignalled;
    } else if (thread.wait->descriptors.IsReady()) {
      thread.state = State::kReady;
      flags_.has_input = true;
    } else if (thread.wait->deadline <= page_.Now()) {
      thread.state = State::kReady;
    }
  }
  return std::ranges::any_of(threads_, CanRun);
}

bool Scheduler::HasInput() {
  return std::ranges::any_of(threads_, [&](Thread& thread) {
    if (thread.state != State::kWaiting) return false;
    return MayHaveSignalEvent(thread) || thread.wait->descriptors.IsReady();
  });
}

// Returns whether polling the thread's descriptors could discard an event; see Wake.
bool Scheduler::MayHaveSignalEvent(const Thread& thread) const {
  return may_have_signals_ && processes_.at(thread.process).reads_signals;
}

Nanos Scheduler::NextTimer() const {
  Nanos next = timers_.Next();
  for (const Thread& thread : threads_) {
    if (thread.state == State::kWaiting) next = std::min(next, thread.wait->deadline);
  }
  return next;
}

void Scheduler::Signal(int signal) {
  if (exit_code_ < 0) kill(first_, signal);
  may_have_signals_ = true;
}

void Scheduler::NoticeSignals() {
  may_have_signals_ = true;
  for (Thread& thread : threads_) {  // SIGKILL needs no turn.
    if (thread.id != 0 && IsDying(thread.id)) EndProcess(thread.process, NextEvent(thread.process));
  }
}

void Scheduler::Kill() {
  for (const auto& [id, process] : processes_) kill(id, SIGKILL);
  while (!processes_.empty()) {
    const pid_t process = processes_.begin()->first;
    EndProcess(process, NextEvent(process));
  }
  threads_.clear();
}

// Runs a thread until it blocks, yields or ends. An ended thread gets the id 0.
void Scheduler::Run(Thread& thread) {
  if (!Resume(thread)) return;
  ++slices_;
  Stretch stretch;
  // A FIFO keeps its data and its ends until the thread has opened it itself.
  Descriptors awaited;
  if (thread.wait && !thread.call) awaited = std::move(thread.wait->descriptors);
  awaited.ReplaceWriter();
  for (long deliver = 0; thread.id != 0;) {
    thread.call.reset();
    thread.wait.reset();
    if (!HasEvent(thread.id)) ptrace(PTRACE_CONT, thread.id, nullptr, std::exchange(deliver, 0));
    const int status = AwaitEvent(thread, stretch);
    const bool was_interrupted = std::exchange(stretch.is_interrupted, false);
    const int event = status >> 16, signal = WSTOPSIG(status);
    const bool is_from_signal = event == 0 || (event == PTRACE_EVENT_STOP && !was_interrupted);
    if (!is_from_signal) awaited = Descriptors();
    if (!WIFSTOPPED(status)) {
      // The main thread's status is reported last.
      return EndProcess(thread.process,
                        thread.id == thread.process ? status : NextEvent(thread.process));
    } else if (event == PTRACE_EVENT_SECCOMP) {
      stretch = {};
      // Nothing else has run, so it was no spin but a computation that keeps its state in the heap.
      if (std::exchange(thread.spun_in, {}) == slices_ - 1) flags_.was_preempted = true;
      if (!Enter(thread)) return;
      if (++thread.calls >= kCallsMax && !thread.is_known_to_block) return Sleep(thread);
      if (order_ && order_->Next() % 4 == 0) return;
    } else if (event == PTRACE_EVENT_EXEC) {
      Exec(thread);
    } else if (event == PTRACE_EVENT_STOP) {  // From AwaitEvent. SIGSTOP has no effect.
      if (thread.wait || (was_interrupted && AwaitFifo(thread))) return WakeMonitor(thread.process);
      if (was_interrupted && Preempt(thread, stretch)) return;
    } else if (event != 0) {
      Spawn(thread, event);
      if (thread.state == State::kVfork) return;
    } else if (signal != SIGSEGV || !EmulateInstruction(Tracee(thread.id), page_)) {
      if (KillsInit(thread, signal)) return EndProcess(first_, NextEvent(first_));
      deliver = signal;
      ++slices_;  // The handler may end a spin.
      thread.is_known_to_block = false;
      if (thread.deadline && IsCaught(thread.id, signal)) thread.deadline.reset();
    }
  }
}

// Prepares the call of a thread that has been woken. Returns false if it has to wait again.
bool Scheduler::Resume(Thread& thread) {
  const State state = std::exchange(thread.state, State::kRunnable);
  if (state == State::kRunnable || !thread.call) return true;
  DropLostInput(*thread.call, processes_[thread.process].handle, page_);
  Wait& wait = *thread.wait;
  const bool may_have_signal =
      state == State::kSignalled || (wait.needs_kernel && MayHaveSignalEvent(thread));
  const bool is_ready = !may_have_signal && wait.descriptors.IsReady();
  if (wait.polls && thread.deadline.value() > page_.Now()) {
    Try(thread, *thread.deadline);
  } else if (may_have_signal || (is_ready && wait.needs_kernel)) {
    Try(thread, wait.deadline);
  } else if (!is_ready && wait.deadline > page_.Now()) {  // Another thread has taken the input.
    thread.state = State::kWaiting;
    return false;
  } else if (thread.deadline.reset(); !is_ready) {
    thread.call->SkipCall(TimeOut(*thread.call));
  }
  return true;
}

// Waits for the running thread's next event. Interrupts it if it is due for Preempt, or if it is
// blocked in opening a FIFO or in a write. For the latter it sets its `wait`.
int Scheduler::AwaitEvent(Thread& thread, Stretch& stretch) {
  for (;;) {
    if (const std::optional<int> status = NextEventUnlessInterrupted(thread.id)) return *status;
    if (stretch.is_interrupted) continue;
    const Nanos now = CpuTimeOf(thread.process);
    if (!stretch.began) stretch.began = now;
    stretch.length = now - *stretch.began;
    thread.wait = BlockedWrite(thread.id, processes_[thread.process].handle);
    if (thread.wait) thread.state = State::kWaiting;
    const bool may_still_spin = thread.spun_in && stretch.probes == 0;
    const bool is_due = may_still_spin || stretch.length >= ProbeTimeOf(stretch.probes);
    if (!thread.wait && !is_due && !BlockedOpen(thread.id)) continue;
    stretch.is_interrupted = true;
    ptrace(PTRACE_INTERRUPT, thread.id, nullptr, nullptr);
  }
}

// Lets an interrupted thread wait for the other end of a FIFO if it was blocked in opening one, and
// returns whether it was.
bool Scheduler::AwaitFifo(Thread& thread) {
  const bool has_returned = static_cast<int64_t>(Tracee(thread.id).registers().rax) >= 0;
  const std::optional<Fifo> fifo = has_returned ? std::nullopt : BlockedOpen(thread.id);
  Wait wait;
  if (!fifo || !wait.descriptors.AddFifo(*fifo)) return false;
  thread.wait = std::move(wait);
  thread.state = State::kWaiting;
  return true;
}

// Puts an interrupted thread to sleep if it spins or has computed for too long, and returns whether
// it did. Otherwise the thread cannot notice the interruption.
bool Scheduler::Preempt(Thread& thread, Stretch& stretch) {
  const Probe probe = {
      .steps_max = ProbeStepsOf(thread.has_spun ? kCountingStretch : stretch.length),
      .accepts_counting = stretch.length >= (thread.has_spun ? kFirstProbe : kCountingStretch),
      .needs_confirmation = !thread.has_spun};
  const bool spins = StepIntoSpin(thread.id, probe, stretch.suspect, page_, entropy_);
  if (stretch.suspect == 0) ++stretch.probes;  // Otherwise the next check repeats this probe.
  if (spins) {
    flags_.has_spun = thread.has_spun = true;
    thread.spun_in = slices_;
  } else {
    // After one such preemption, no reason is left to be patient.
    const bool is_too_long = stretch.length >= (is_reproducible_ ? kLongestStretch : kFirstProbe);
    if (!is_too_long || HasEvent(thread.id)) return false;
    flags_.was_preempted = true;
    is_reproducible_ = false;
    thread.spun_in.reset();
  }
  Sleep(thread);
  return true;
}

// Lets other threads run, and ends the turn if they cannot: the thread may be waiting for an input.
void Scheduler::Sleep(Thread& thread) {
  thread.call.reset();
  thread.wait.emplace().deadline = page_.Now() + kTimeSlice;
  thread.state = State::kWaiting;
  thread.calls = 0;
  WakeMonitor(thread.process);
}

// Handles the entry of a system call. Returns whether the thread goes on.
bool Scheduler::Enter(Thread& thread) {
  thread.state = State::kRunnable;
  Tracee& call = thread.call.emplace(thread.id);
  const std::optional<Nanos> deadline = std::exchange(thread.deadline, {});
  const bool is_known_to_block = std::exchange(thread.is_known_to_block, false);
  std::optional<int64_t> result = EmulateCall(call, page_, entropy_);
  if (!result) result = timers_.Emulate(call);
  if (!result) result = EmulateFutex(thread);
  Process& process = processes_[thread.process];
  DropLostInput(call, process.handle, page_);
  if (!result && process.identity) result = process.identity->Emulate(call);
  if (!result && IsMonitorSleep(thread)) {
    result = 0;
    process.monitor_code = call.registers().rip;
    if (--process.monitor_rounds < 0) thread.state = State::kMonitor;
  }
  std::optional<Wait> wait = result ? std::nullopt : WaitOf(call, process.handle, page_);
  if (wait && wait->reads_entropy)
    result = WriteEntropy(call, call.argument(1), call.argument(2), entropy_);
  if (wait && wait->uuid_file) result = ReadUuid(call, *wait->uuid_file, entropy_);
  if (result) {
    call.SkipCall(*result);
    return thread.state == State::kRunnable;
  }
  if (!wait) {
    Observe(thread);
    return thread.id != 0;
  }
  wait->deadline = deadline.value_or(wait->deadline);
  wait->needs_kernel |= process.reads_signals && call.call() != SYS_sched_yield;
  if (wait->needs_kernel && !is_known_to_block) {
    Try(thread, wait->deadline);
    return true;
  }
  // Even if its input is ready: an event loop may keep waking itself until another thread is done.
  return Block(thread, *std::move(wait));
}

// Returns false.
bool Scheduler::Block(Thread& thread, Wait wait) {
  const Nanos now = page_.Now();
  if (wait.polls) thread.deadline = std::exchange(wait.deadline, now + kLockPollPeriod);
  if (wait.deadline <= now + kShortWait) {
    if (++thread.short_waits > kShortWaitsMax) {
      wait.deadline = now + kSpinnerSleep;
    } else {
      page_.Advance(std::max(wait.deadline - now, kReadingCost));
    }
  }
  thread.state = State::kWaiting;
  thread.wait = std::move(wait);
  if (!IsWaitOfGoRuntime(thread)) WakeMonitor(thread.process);
  return false;
}

void Scheduler::Try(Thread& thread, Nanos deadline) {
  thread.is_known_to_block = TryCall(*thread.call, deadline - page_.Now());
  thread.deadline = thread.is_known_to_block ? std::optional(deadline) : std::nullopt;
}

// Go's monitor thread (sysmon) polls with sleeps that start at 20 microseconds. It would cause a
// timer for each of them and a garbage collection every two minutes, so it runs only when a
// goroutine blocks its thread or spins, and another has to take over the processor.
bool Scheduler::IsMonitorSleep(Thread& thread) {
  Tracee& call = *thread.call;
  if (call.call() != SYS_nanosleep || call.argument(1) != 0) return false;
  if (!thread.is_monitor)
    thread.is_monitor = call.ReadTime(call.argument(0), 1) == 20 * kMicrosecond;
  return *thread.is_monitor;
}

// Go's runtime waits on the thread's own stack, and needs no monitor for that. The same call may
// block a goroutine, which has another stack, or C code, which lies elsewhere.
bool Scheduler::IsWaitOfGoRuntime(Thread& thread) const {
  constexpr uint64_t kOwnStackBytes = 8 << 10;  // The least that any version allocates.
  constexpr int64_t kRuntimeCodeBytes = 1 << 20;
  const std::optional<uint64_t> monitor_code = processes_.at(thread.process).monitor_code;
  if (!monitor_code) return false;
  const user_regs_struct& registers = thread.call->registers();
  const bool is_on_own_stack = thread.stack_base - registers.rsp < kOwnStackBytes;
  const auto distance = static_cast<int64_t>(registers.rip - *monitor_code);
  return is_on_own_stack && std::abs(distance) < kRuntimeCodeBytes;
}

// The monitor acts on what it has seen twice. It needs these rounds also if it is not resting now.
void Scheduler::WakeMonitor(pid_t process) {
  processes_[process].monitor_rounds = 2;
  for (Thread& thread : threads_) {
    if (thread.process == process && thread.state == State::kMonitor)
      thread.state = State::kRunnable;
  }
}

// Returns the result of a futex call, unless it has to wait. See: futex(2).
std::optional<int64_t> Scheduler::EmulateFutex(Thread& thread) {
  Tracee& call = *thread.call;
  if (call.call() != SYS_futex) return std::nullopt;
  if (IsFutexWait(call)) return HasExpectedValue(call) ? std::nullopt : std::optional(-EAGAIN);
  const int command = call.argument(1) & FUTEX_CMD_MASK;
  const bool is_shared = (call.argument(1) & FUTEX_PRIVATE_FLAG) == 0;
  const bool requeues = command == FUTEX_REQUEUE || command == FUTEX_CMP_REQUEUE;
  if (command != FUTEX_WAKE && command != FUTEX_WAKE_BITSET && !requeues) return -ENOSYS;
  // Spurious wakeups are permitted. They replace requeuing, and finding out which addresses of two
  // processes are the same memory.
  constexpr uint64_t kPageSize = 4096;
  const int most = call.argument(2);
  int count = 0;
  for (Thread& other : threads_) {
    if (other.state != State::kWaiting || !other.call || !IsFutexWait(*other.call)) continue;
    const uint64_t distance = other.call->argument(0) - call.argument(0);
    const bool may_match =
        is_shared ? distance % kPageSize == 0 : distance == 0 && other.process == thread.process;
    if (!may_match || (BitsOf(*other.call) & BitsOf(call)) == 0) continue;
    other.call->SkipCall(0);
    other.state = State::kRunnable;
    if (++count >= most && !requeues && !is_shared) break;
  }
  return std::min(count, most);
}

// Handles a call that the kernel executes without blocking.
void Scheduler::Observe(Thread& thread) {
  Tracee& call = *thread.call;
  const int number = call.call();
  Process& process = processes_[thread.process];
  if (number == SYS_exit) {
    EndThread(thread);
  } else if (number == SYS_signalfd || number == SYS_signalfd4) {
    process.reads_signals = true;
  } else if (number == SYS_connect || number == SYS_listen) {
    // Nagle's algorithm would hold small writes for a real time.
    const int on = 1;
    Descriptors duplicates;
    const int socket = duplicates.Add(process.handle, call.argument(0), 0);
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (number == SYS_connect) ports_.Assign(socket);
  } else if (std::ranges::count(kSignallingCalls, number) > 0) {
    ptrace(PTRACE_SYSCALL, thread.id, nullptr, nullptr);
    AwaitStop(thread.id);
    NoticeSignals();
  } else if (std::ranges::count(kStatCalls, number) > 0) {
    ptrace(PTRACE_SYSCALL, thread.id, nullptr, nullptr);
    if (AwaitStop(thread.id)) file_times_.TranslateResult(Tracee(thread.id));
  }
}

// The kernel lets no signal from within a PID namespace end its first process if that is traced, so
// an instruction that faults would be retried for ever. Kills the process instead.
bool Scheduler::KillsInit(const Thread& thread, int signal) {
  const bool is_fault =
      signal == SIGSEGV || signal == SIGBUS || signal == SIGILL || signal == SIGFPE;
  if (!is_init_ || thread.process != first_ || !is_fault || IsCaught(thread.id, signal))
    return false;
  fatal_signal_ = signal;
  kill(first_, SIGKILL);
  return true;
}

void Scheduler::Spawn(Thread& thread, int event) {
  unsigned long child = 0;
  ptrace(PTRACE_GETEVENTMSG, thread.id, nullptr, &child);
  NextEvent(child);
  const bool is_thread = syscall(SYS_tgkill, thread.process, child, 0) == 0;
  Add(child, is_thread ? thread.process : child);
  if (!is_thread) {
    processes_[child].reads_signals = processes_[thread.process].reads_signals;
    processes_[child].identity = processes_[thread.process].identity;
  }
  if (event != PTRACE_EVENT_VFORK) return;
  thread.state = State::kVfork;
  thread.child = child;
}

// The thread has taken its process's id, and all others are gone.
void Scheduler::Exec(Thread& thread) {
  const pid_t id = thread.process;
  for (Thread& other : threads_) {
    if (other.process == id) other = {};
    if (other.state == State::kVfork && other.child == id) other.state = State::kRunnable;
  }
  thread = {.id = id, .process = id, .stack_base = Tracee(id).registers().rsp};
  Process& process = processes_[id];
  process = {.handle = process.handle, .identity = process.identity};
  SeedAuxiliaryVector(Tracee(id), entropy_);
  absl::Status status = patch_.Apply(id, {.clocks = kAllClocks, .reading_cost = kReadingCost});
  if (status.ok() && process.identity) status = process.identity->Assume(id, patch_);
  if (status.ok()) return;
  // A process that silently ran in real time would appear to have no timers.
  std::ofstream(ProcPath(id, "fd/2"), std::ios::app) << "clock: " << status.message() << "\n";
  kill(id, SIGKILL);
}

// Executes the `exit` call that the thread is entering.
void Scheduler::EndThread(Thread& thread) {
  const pid_t id = std::exchange(thread.id, 0), process = thread.process;
  ptrace(PTRACE_CONT, id, nullptr, nullptr);
  const auto remains = [&](const Thread& other) {
    return other.id != 0 && other.process == process;
  };
  if (std::ranges::none_of(threads_, remains)) return EndProcess(process, NextEvent(process));
  if (id != process) NextEvent(id);  // The main thread's status is reported last.
  for (Thread& other : threads_) {   // The kernel has cleared the futex that pthread_join awaits.
    if (remains(other) && other.state == State::kWaiting && other.call &&
        IsFutexWait(*other.call) && !HasExpectedValue(*other.call)) {
      other.call->SkipCall(0);
      other.state = State::kRunnable;
    }
  }
}

void Scheduler::EndProcess(pid_t process, int status) {
  for (Thread& thread : threads_) {
    if (thread.process == process) thread = {};
    if (thread.state == State::kVfork && thread.child == process) thread.state = State::kRunnable;
  }
  close(processes_[process].handle);
  processes_.erase(process);
  timers_.Forget(process);
  may_have_signals_ = true;
  if (process != first_) return;
  exit_code_ = ExitCodeOf(fatal_signal_.value_or(status));
  while (is_init_ && !processes_.empty()) {  // The kernel has killed the others.
    const pid_t other = processes_.begin()->first;
    EndProcess(other, NextEvent(other));
  }
}

}  // namespace try_::tracer
