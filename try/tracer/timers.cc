#include "try/tracer/timers.h"

#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

namespace try_::tracer {
namespace {

pid_t ProcessOf(const Tracee& tracee) {
  return ProcField(tracee.id(), "status", "Tgid:").value_or(tracee.id());
}

// Returns nullopt if `descriptor` is not a timerfd.
std::optional<uint64_t> TimerfdField(pid_t process, int descriptor, const std::string& label) {
  return ProcField(process, "fdinfo/" + std::to_string(descriptor), label);
}

// Sets the number of expirations that a timerfd of another process has to report. The duplicate is
// not kept, because it would keep the timer in epoll sets after its owner has closed it.
bool SetExpirations(pid_t process, int descriptor, uint64_t count) {
  constexpr auto kSetTicks = _IOW('T', 0, uint64_t);  // Needs CONFIG_CHECKPOINT_RESTORE.
  const int handle = syscall(SYS_pidfd_open, process, 0);
  const int timer = syscall(SYS_pidfd_getfd, handle, descriptor, 0);
  const itimerspec once = {.it_interval = {}, .it_value = {0, count > 0 ? 1 : 0}};
  const bool done = (count > 0 && ioctl(timer, kSetTicks, &count) == 0) ||
                    timerfd_settime(timer, 0, &once, nullptr) == 0;
  close(timer);
  close(handle);
  return done;
}

bool AddExpirations(pid_t process, int descriptor, uint64_t count) {
  const std::optional<uint64_t> unread = TimerfdField(process, descriptor, "ticks:");
  return unread && SetExpirations(process, descriptor, *unread + count);
}

}  // namespace

std::optional<int64_t> Timers::Emulate(Tracee& tracee) {
  const int call = tracee.call();
  if (call == SYS_timerfd_settime || call == SYS_timerfd_gettime) return EmulateTimerfd(tracee);
  if (call == SYS_setitimer || call == SYS_getitimer) return EmulateItimer(tracee);
  if (call == SYS_alarm) return EmulateAlarm(tracee);
  if (call == SYS_timerfd_create) {  // It may reuse the descriptor of a closed timer.
    std::erase_if(armed_, [](const auto& entry) {
      const auto [process, descriptor] = entry.first;
      return descriptor != kAlarm && !TimerfdField(process, descriptor, "ticks:");
    });
  }
  return std::nullopt;
}

std::optional<int64_t> Timers::EmulateTimerfd(Tracee& tracee) {
  const Key key(ProcessOf(tracee), tracee.argument(0));
  const std::optional<uint64_t> id = TimerfdField(key.first, key.second, "clockid:");
  if (!id) return std::nullopt;
  if (tracee.call() == SYS_timerfd_gettime) return Get(tracee, key, tracee.argument(1));
  // Without pidfd_getfd the timer would never fire, which is worse than an error.
  if (!SetExpirations(key.first, key.second, 0)) return -ENOSYS;
  const bool absolute = (tracee.argument(1) & TFD_TIMER_ABSTIME) != 0;
  return Set(tracee, key, 2, absolute ? -page_.OffsetOf(*id) : page_.Now());
}

std::optional<int64_t> Timers::EmulateItimer(Tracee& tracee) {
  if (static_cast<int>(tracee.argument(0)) != ITIMER_REAL) return std::nullopt;
  const Key key(ProcessOf(tracee), kAlarm);
  if (tracee.call() == SYS_getitimer) return Get(tracee, key, tracee.argument(1));
  return Set(tracee, key, 1, page_.Now());
}

int64_t Timers::EmulateAlarm(Tracee& tracee) {
  const Key key(ProcessOf(tracee), kAlarm);
  const Nanos left = TimeLeft(key);
  const uint32_t seconds = tracee.argument(0);
  armed_.erase(key);
  if (seconds > 0) armed_[key] = {.deadline = page_.Now() + seconds * kSecond};
  return (left + kSecond - 1) / kSecond;
}

Nanos Timers::TimeLeft(Key key) const {
  return armed_.contains(key) ? std::max(armed_.at(key).deadline - page_.Now(), kMicrosecond) : 0;
}

int64_t Timers::Get(Tracee& tracee, Key key, uint64_t address) const {
  const Nanos unit = key.second == kAlarm ? kMicrosecond : 1;
  const Nanos interval = armed_.contains(key) ? armed_.at(key).interval : 0;
  const bool written = tracee.WriteTime(address, interval, unit) &&
                       tracee.WriteTime(address + sizeof(timespec), TimeLeft(key), unit);
  return written ? 0 : -EFAULT;
}

int64_t Timers::Set(Tracee& tracee, Key key, int index, Nanos origin) {
  const Nanos unit = key.second == kAlarm ? kMicrosecond : 1;
  const uint64_t address = tracee.argument(index), old = tracee.argument(index + 1);
  const std::optional<Nanos> interval = tracee.ReadTime(address, unit);
  const std::optional<Nanos> value = tracee.ReadTime(address + sizeof(timespec), unit);
  if (!interval || !value) return -EINVAL;
  const int64_t result = old == 0 ? 0 : Get(tracee, key, old);
  armed_.erase(key);
  if (*value > 0) armed_[key] = {.deadline = origin + *value, .interval = *interval};
  return result;
}

Nanos Timers::Next() const {
  Nanos next = kNever;
  for (const auto& [key, timer] : armed_) next = std::min(next, timer.deadline);
  return next;
}

bool Timers::Fire(Nanos now) {
  const bool is_due = Next() <= now;
  for (auto entry = armed_.begin(); entry != armed_.end();) {
    const auto [process, descriptor] = entry->first;
    Timer& timer = entry->second;
    if (timer.deadline <= now) {
      const int64_t count = timer.interval == 0 ? 1 : 1 + (now - timer.deadline) / timer.interval;
      const bool exists = descriptor == kAlarm ? kill(process, SIGALRM) == 0
                                               : AddExpirations(process, descriptor, count);
      if (!exists || timer.interval == 0) {
        entry = armed_.erase(entry);
        continue;
      }
      timer.deadline += count * timer.interval;
    }
    ++entry;
  }
  return is_due;
}

void Timers::Forget(pid_t process) {
  std::erase_if(armed_, [&](const auto& entry) { return entry.first.first == process; });
}

}  // namespace try_::tracer
