#include "try/clock/waits.h"

#include <linux/futex.h>

#include <algorithm>
#include <vector>

namespace try_::clock {
namespace {

// The kernel's internal results for an interrupted call. See: include/linux/errno.h.
constexpr int64_t kRestartSys = -512, kRestartNoHandler = -514, kRestartBlock = -516;

// The Go runtime's monitor thread polls with nanosleep, at most this long and without a remainder.
// It preempts goroutines, so it has to keep running while virtual time stands still.
constexpr Nanos kLongestRuntimeSleep = 10 * kMillisecond;

struct TimeBase {
  clockid_t id = CLOCK_MONOTONIC;
  bool absolute = false;
};

std::optional<TimeBase> TimeBaseOf(Tracee& tracee) {
  const int flags = tracee.argument(1);
  if (tracee.call() == SYS_clock_nanosleep) {
    const clockid_t id = tracee.argument(0);
    if (!Contains(kAllClocks, id)) return std::nullopt;
    return TimeBase{.id = id, .absolute = (flags & TIMER_ABSTIME) != 0};
  }
  if (tracee.call() != SYS_futex || (flags & FUTEX_CMD_MASK) == FUTEX_WAIT) return TimeBase{};
  if ((flags & FUTEX_CMD_MASK) != FUTEX_WAIT_BITSET) return std::nullopt;
  return TimeBase{.id = flags & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC,
                  .absolute = true};
}

void ClearDescriptorSets(Tracee& tracee) {
  const size_t count = static_cast<uint32_t>(tracee.argument(0));
  const std::vector<char> zeros((count + 63) / 64 * 8);
  for (int set = 1; set <= 3; ++set) {
    if (tracee.argument(set) != 0) tracee.Write(tracee.argument(set), zeros.data(), zeros.size());
  }
}

bool IsSleep(const TimedCall& call) {
  return call.number == SYS_nanosleep || call.number == SYS_clock_nanosleep;
}

}  // namespace

std::optional<Wait> BeginWait(Tracee& tracee, const Page& page) {
  const TimedCall* call = std::ranges::find(kTimedCalls, tracee.call(), &TimedCall::number);
  if (call == std::end(kTimedCalls)) return std::nullopt;
  const uint64_t timeout = tracee.argument(call->timeout);
  const std::optional<TimeBase> base = TimeBaseOf(tracee);
  const std::optional<Nanos> time = call->unit == kMillisecond
                                        ? static_cast<int>(timeout) * kMillisecond
                                        : tracee.ReadTime(timeout, call->unit);
  if (!base || !time || *time <= 0) return std::nullopt;
  if (call->number == SYS_nanosleep && tracee.argument(1) == 0 && *time <= kLongestRuntimeSleep) {
    return std::nullopt;
  }
  if (IsSleep(*call)) tracee.registers().orig_rax = SYS_pause;
  tracee.argument(call->timeout) = call->unit == kMillisecond ? -1 : 0;
  tracee.StoreRegisters();
  return Wait{.call = call,
              .timeout = timeout,
              .absolute = base->absolute,
              .deadline = base->absolute ? *time - page.OffsetOf(base->id) : page.Now() + *time};
}

bool EndWait(Tracee& tracee, const Wait& wait, Nanos now) {
  const TimedCall& call = *wait.call;
  const int64_t result = tracee.registers().rax;
  const bool interrupted = result == -EINTR || (result >= kRestartBlock && result <= kRestartSys);
  const bool expired = interrupted && wait.deadline <= now;
  tracee.registers().orig_rax = call.number;
  tracee.argument(call.timeout) = wait.timeout;
  if (interrupted) tracee.registers().rax = expired ? call.result : kRestartNoHandler;
  tracee.StoreRegisters();

  if (expired && (call.number == SYS_select || call.number == SYS_pselect6)) {
    ClearDescriptorSets(tracee);
  }
  const bool has_remainder = call.remainder >= 0 && !wait.absolute && !(expired && IsSleep(call));
  if (has_remainder && tracee.argument(call.remainder) != 0) {
    tracee.WriteTime(tracee.argument(call.remainder), std::max<Nanos>(wait.deadline - now, 0),
                     call.unit);
  }
  return interrupted && !expired;
}

}  // namespace try_::clock
