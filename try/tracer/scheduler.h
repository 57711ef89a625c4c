// Runs the threads of one program and its descendants one at a time, and only during a turn.
//
// A thread runs until it enters a system call that would block. It then stays in its ptrace stop,
// and the scheduler waits in its place: it emulates futexes and timeouts, and polls duplicates of
// the descriptors. If no input arrives during a turn, the order of threads is reproducible.
// A thread that spins (spin.h) is put to sleep.
//
// See: ptrace(2); Navarro Leija et al., "Reproducible Containers" (ASPLOS 2020).

#ifndef TRY_TRACER_SCHEDULER_H_
#define TRY_TRACER_SCHEDULER_H_

#include <sys/ptrace.h>

#include <list>
#include <map>
#include <optional>

#include "try/tracer/emulation.h"
#include "try/tracer/file_times.h"
#include "try/tracer/identity.h"
#include "try/tracer/ports.h"
#include "try/tracer/protocol.h"
#include "try/tracer/timers.h"
#include "try/tracer/vdso.h"
#include "try/tracer/waits.h"

namespace try_::tracer {

// Calls that the scheduler must see, apart from those that may block and those that it emulates.
inline constexpr int kSignallingCalls[] = {SYS_kill,
                                           SYS_tkill,
                                           SYS_tgkill,
                                           SYS_rt_sigqueueinfo,
                                           SYS_rt_tgsigqueueinfo,
                                           SYS_pidfd_send_signal};
inline constexpr int kObservedCalls[] = {SYS_exit,      SYS_sched_yield, SYS_signalfd,
                                         SYS_signalfd4, SYS_connect,     SYS_listen};

class Scheduler {
 public:
  static constexpr long kOptions = PTRACE_O_EXITKILL | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
                                   PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC |
                                   PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD;

  struct Start {
    // In a ptrace stop, seized with kOptions. It will install the filter and execute the program.
    pid_t process;
    uint64_t entropy;
    uint64_t order;  // 0 runs threads first in, first out, and never switches before they block.
    bool is_init;    // Whether it is the first process of a PID namespace.
    std::optional<Identity> identity = {};  // Only in a container.
  };

  // `page`, `patch`, `ports` and `file_times` must outlive the scheduler.
  Scheduler(Page& page, const VdsoPatch& patch, SourcePorts& ports, const FileTimes& file_times,
            const Start& start);

  // Runs threads until all are blocked, and sets the flags of `response`.
  void Turn(Response& response);

  // Returns whether a descriptor that a thread waits for is ready.
  bool HasInput();

  // Sends a signal to the first process, which handles it in the next turn.
  void Signal(int signal);

  // Looks for the signals that any process may have sent, also one of another program.
  void NoticeSignals();

  // Kills all processes and waits for them.
  void Kill();

  Nanos NextTimer() const;
  pid_t first() const { return first_; }
  bool has_processes() const { return !processes_.empty(); }
  int exit_code() const { return exit_code_; }

 private:
  struct Process {
    int handle = -1;  // A pidfd.
    // It has a signalfd, which only the process itself can poll.
    bool reads_signals = false;
    // Of a Go program: the address of its monitor's sleep, and the sleeps to skip before it rests.
    std::optional<uint64_t> monitor_code = {};
    int monitor_rounds = 0;
    std::optional<Identity> identity = {};
  };

  enum class State {
    kRunnable,  // It continues as the kernel would.
    kWaiting,   // For `wait`.
    kReady,     // Its descriptors were, or its lock may be free.
    kSignalled,
    kMonitor,  // Go's monitor thread; see IsMonitorSleep.
    kVfork,    // Until `child` executes a program or exits.
  };

  struct Thread {
    pid_t id = 0;
    pid_t process = 0;
    uint64_t stack_base = 0;  // Its first stack pointer.
    State state = State::kRunnable;
    std::optional<Tracee> call = {};  // The call at whose entry it is stopped.
    std::optional<Wait> wait = {};
    std::optional<Nanos> deadline = {};  // Of an interrupted call that it will enter again.
    bool is_known_to_block = false;      // In that call.
    int short_waits = 0;                 // In this turn.
    int calls = 0;                       // Those in this turn that were traced and did not block.
    bool has_spun = false;
    // If it was stopped in a spin and has made no call since: the value of `slices_` at that time.
    std::optional<uint64_t> spun_in = {};
    std::optional<bool> is_monitor = {};
    pid_t child = 0;
  };

  // The time for which a thread runs on without a system call that the scheduler sees.
  struct Stretch {
    std::optional<Nanos> began = {};  // In the process's CPU time.
    Nanos length = 0;
    int probes = 0;               // For a spin.
    bool is_interrupted = false;  // Its PTRACE_EVENT_STOP is awaited.
    uint64_t suspect = 0;         // See StepIntoSpin.
  };
  using Threads = std::list<Thread>;

  static bool CanRun(const Thread& thread);
  void Add(pid_t id, pid_t process);
  Threads::iterator Choose();
  bool Wake();
  bool MayHaveSignalEvent(const Thread& thread) const;
  void WakeMonitor(pid_t process);

  void Run(Thread& thread);
  bool Resume(Thread& thread);
  int AwaitEvent(Thread& thread, Stretch& stretch);
  bool AwaitFifo(Thread& thread);
  bool Preempt(Thread& thread, Stretch& stretch);
  void Sleep(Thread& thread);
  bool Enter(Thread& thread);
  bool Block(Thread& thread, Wait wait);
  void Try(Thread& thread, Nanos deadline);
  bool IsMonitorSleep(Thread& thread);
  bool IsWaitOfGoRuntime(Thread& thread) const;
  std::optional<int64_t> EmulateFutex(Thread& thread);
  void Observe(Thread& thread);
  bool KillsInit(const Thread& thread, int signal);
  void Spawn(Thread& thread, int event);
  void Exec(Thread& thread);
  void EndThread(Thread& thread);
  void EndProcess(pid_t process, int status);

  Page& page_;
  const VdsoPatch& patch_;
  SourcePorts& ports_;
  const FileTimes& file_times_;
  const pid_t first_;
  const bool is_init_;
  Random entropy_;
  std::optional<Random> order_;
  Timers timers_;
  std::map<pid_t, Process> processes_;
  Threads threads_;  // A thread moves to the end when it blocks or wakes.
  int exit_code_ = -1;
  std::optional<int> fatal_signal_;  // See KillsInit.
  bool may_have_signals_ = false;
  uint64_t slices_ = 0;  // Counts the calls of Run, and the signals.
  bool is_reproducible_ = true;
  Response flags_;  // Of the current turn.
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_SCHEDULER_H_
