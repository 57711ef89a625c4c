// Emulates timerfd, alarm and setitimer(ITIMER_REAL) on the virtual clock.
//
// A timerfd is identified by the process and descriptor that armed it, so it stops if only a
// duplicate stays open.

#ifndef TRY_TRACER_TIMERS_H_
#define TRY_TRACER_TIMERS_H_

#include <sys/syscall.h>

#include <map>
#include <optional>
#include <utility>

#include "try/tracer/tracee.h"

namespace try_::tracer {

inline constexpr int kTimerCalls[] = {SYS_timerfd_create, SYS_timerfd_settime, SYS_timerfd_gettime,
                                      SYS_alarm,          SYS_setitimer,       SYS_getitimer};

class Timers {
 public:
  explicit Timers(const Page& page) : page_(page) {}

  // Returns the result of the call that `tracee` is entering, or nullopt if the kernel should run
  // it.
  std::optional<int64_t> Emulate(Tracee& tracee);

  // Signals the timers that are due, and returns whether there were any.
  bool Fire(Nanos now);

  // Returns the earliest deadline, or kNever.
  Nanos Next() const;

  // Drops the timers of a process that has exited.
  void Forget(pid_t process);

 private:
  using Key = std::pair<pid_t, int>;  // A process, and a timerfd or kAlarm.
  static constexpr int kAlarm = -1;

  struct Timer {
    Nanos deadline = 0;
    Nanos interval = 0;  // 0 if it fires once.
  };

  std::optional<int64_t> EmulateTimerfd(Tracee& tracee);
  std::optional<int64_t> EmulateItimer(Tracee& tracee);
  int64_t EmulateAlarm(Tracee& tracee);

  // Transfer an itimerspec or itimerval, and return 0 or -errno. Set takes the new value from the
  // argument `index`, relative to `origin`, and stores the old one through the next argument.
  int64_t Get(Tracee& tracee, Key key, uint64_t address) const;
  int64_t Set(Tracee& tracee, Key key, int index, Nanos origin);

  // Returns 0 if the timer is not armed.
  Nanos TimeLeft(Key key) const;

  const Page& page_;
  std::map<Key, Timer> armed_;
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_TIMERS_H_
