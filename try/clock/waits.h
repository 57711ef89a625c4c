// Moves the timeouts of blocking system calls to the virtual clock.
//
// On entry the timeout is removed, so real time cannot end the call. The tracer interrupts the call
// at its virtual deadline, and on exit the interruption is turned into the result of a timeout.

#ifndef TRY_CLOCK_WAITS_H_
#define TRY_CLOCK_WAITS_H_

#include <sys/syscall.h>

#include <cerrno>
#include <optional>

#include "try/clock/tracee.h"

namespace try_::clock {

// A system call with a timeout.
struct TimedCall {
  int number;
  int timeout;         // The index of the argument.
  Nanos unit = 1;      // As for Tracee::ReadTime, or kMillisecond if the argument is an int.
  int remainder = -1;  // The index of the argument that receives the time left, if any.
  int result = 0;      // Returned after a timeout.
};

inline constexpr TimedCall kTimedCalls[] = {
    {.number = SYS_futex, .timeout = 3, .result = -ETIMEDOUT},
    {.number = SYS_epoll_pwait, .timeout = 3, .unit = kMillisecond},
    {.number = SYS_epoll_wait, .timeout = 3, .unit = kMillisecond},
    {.number = SYS_epoll_pwait2, .timeout = 3},
    {.number = SYS_poll, .timeout = 2, .unit = kMillisecond},
    {.number = SYS_ppoll, .timeout = 2, .remainder = 2},
    {.number = SYS_select, .timeout = 4, .unit = kMicrosecond, .remainder = 4},
    {.number = SYS_pselect6, .timeout = 4, .remainder = 4},
    {.number = SYS_nanosleep, .timeout = 0, .remainder = 1},
    {.number = SYS_clock_nanosleep, .timeout = 2, .remainder = 3},
    {.number = SYS_rt_sigtimedwait, .timeout = 2, .result = -EAGAIN},
    {.number = SYS_semtimedop, .timeout = 3, .result = -EAGAIN},
};

// A call in progress whose timeout was removed.
struct Wait {
  const TimedCall* call;
  uint64_t timeout;  // The original argument.
  bool absolute;
  Nanos deadline;
};

// Removes the timeout of the call that `tracee` is entering. Returns nullopt and changes nothing if
// the call has no valid timeout on a virtual clock.
std::optional<Wait> BeginWait(Tracee& tracee, const Page& page);

// Restores the arguments and sets the result as `tracee` leaves the call. Returns true if it was
// interrupted before its deadline; the kernel then restarts it unless a signal handler runs.
bool EndWait(Tracee& tracee, const Wait& wait, Nanos now);

}  // namespace try_::clock

#endif  // TRY_CLOCK_WAITS_H_
