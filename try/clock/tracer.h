// Follows the threads on the virtual clock through their ptrace stops, and fires their timeouts.
//
// See: ptrace(2).

#ifndef TRY_CLOCK_TRACER_H_
#define TRY_CLOCK_TRACER_H_

#include <map>
#include <optional>
#include <utility>

#include "try/clock/timers.h"
#include "try/clock/vdso.h"
#include "try/clock/waits.h"

namespace try_::clock {

class Tracer {
 public:
  Tracer(Page& page, VdsoPatch patch) : page_(page), patch_(std::move(patch)), timers_(page) {}

  // Traces a single-threaded process and its future descendants. Returns 0 or an errno value.
  int Attach(pid_t process);

  // Handles a `status` that waitpid returned for the thread `id`, and resumes the thread.
  void Handle(pid_t id, int status);

  // Advances the clock at the client's request, and calls FireDue.
  void Jump(Nanos length);

  // Wakes the threads whose deadlines have passed, and publishes the next deadline.
  void FireDue();

  // Advances the clock by the CPU time that a long computation has used since the last call. The
  // client jumps only when all threads are blocked, and the computation may be waiting for a timer.
  void ChargeCpuTime();

 private:
  struct Thread {
    std::optional<Wait> wait;
    bool woken = false;                     // Whether `wait` has been interrupted for its deadline.
    std::optional<Nanos> restart_deadline;  // Of an interrupted wait that will be restarted.
    std::optional<user_regs_struct> entry;  // The registers at exec, while the patch is incomplete.
    uint32_t clocks = kAllClocks;
    Nanos cpu_time = 0;  // Of the process, in its main thread, at the last ChargeCpuTime.
    std::optional<Nanos> cpu_time_at_jump;  // The first such value after the last Jump.
  };

  void EnterCall(Tracee tracee, Thread& thread);
  void LeaveCall(Tracee tracee, Thread& thread);
  void BeginExec(Tracee tracee, Thread& thread);
  void FinishExec(Tracee tracee, Thread& thread);

  Page& page_;
  VdsoPatch patch_;
  Timers timers_;
  std::map<pid_t, Thread> threads_;
};

// Reads a clock of this process. Returns 0 if there is no such clock.
Nanos ReadClock(clockid_t id);

}  // namespace try_::clock

#endif  // TRY_CLOCK_TRACER_H_
