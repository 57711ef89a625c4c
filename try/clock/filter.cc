#include "try/clock/filter.h"

#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cstddef>
#include <cstring>
#include <vector>

#include "try/clock/waits.h"

namespace try_::clock {
namespace {

using Program = std::vector<sock_filter>;

constexpr sock_filter kAllow = BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW);
constexpr sock_filter kTrace = BPF_STMT(BPF_RET, SECCOMP_RET_TRACE);

sock_filter Load(uint32_t offset) { return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset); }
sock_filter LoadLow(int argument) { return Load(offsetof(seccomp_data, args) + 8 * argument); }
sock_filter LoadHigh(int argument) { return Load(offsetof(seccomp_data, args) + 8 * argument + 4); }
sock_filter SkipIf(uint32_t value, uint8_t count) {
  return BPF_JUMP(BPF_JMP | BPF_JEQ, value, count, 0);
}
sock_filter SkipUnless(uint32_t value, uint8_t count) {
  return BPF_JUMP(BPF_JMP | BPF_JEQ, value, 0, count);
}

Program Join(Program first, const Program& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

Program TraceUnlessNull(int argument) {
  return {LoadLow(argument), SkipUnless(0, 2), LoadHigh(argument), SkipIf(0, 1), kTrace, kAllow};
}

Program RuleFor(const TimedCall& call) {
  if (call.unit == kMillisecond) {
    return {LoadLow(call.timeout), SkipIf(0, 2), SkipIf(UINT32_MAX, 1), kTrace, kAllow};
  }
  if (call.number == SYS_futex) {
    const sock_filter mask = BPF_STMT(BPF_ALU | BPF_AND, static_cast<uint32_t>(FUTEX_CMD_MASK));
    return Join({LoadLow(1), mask, SkipIf(FUTEX_WAIT, 2), SkipIf(FUTEX_WAIT_BITSET, 1), kAllow},
                TraceUnlessNull(call.timeout));
  }
  if (call.number == SYS_nanosleep) {
    // The Go runtime sleeps thousands of times per second (see kLongestRuntimeSleep). A filter
    // cannot read the duration, so it exempts calls without a remainder from code below 4 GiB.
    // glibc never makes this call; a position-dependent musl program can, and sleeps in real time.
    return Join({Load(offsetof(seccomp_data, instruction_pointer) + 4), SkipIf(0, 1), kTrace},
                TraceUnlessNull(call.remainder));
  }
  return TraceUnlessNull(call.timeout);
}

Program BuildFilter() {
  Program program = {Load(offsetof(seccomp_data, nr))};
  const auto add = [&](int number, const Program& rule) {
    program.push_back(SkipUnless(number, rule.size()));
    program = Join(program, rule);
  };
  for (const TimedCall& call : kTimedCalls) add(call.number, RuleFor(call));
  for (int number : {SYS_gettimeofday, SYS_time, SYS_timerfd_create, SYS_timerfd_settime,
                     SYS_timerfd_gettime, SYS_alarm, SYS_setitimer, SYS_getitimer}) {
    add(number, {kTrace});
  }
  add(SYS_clock_gettime, {LoadLow(0), SkipIf(CLOCK_PROCESS_CPUTIME_ID, 2),
                          SkipIf(CLOCK_THREAD_CPUTIME_ID, 1), kTrace, kAllow});
  // io_uring hides timeouts from the tracer. Container runtimes deny it too, so programs use epoll.
  add(SYS_io_uring_setup, {BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS)});
  return Join(program, {kAllow});
}

}  // namespace

absl::Status InstallFilter() {
  Program program = BuildFilter();
  const sock_fprog filter = {static_cast<uint16_t>(program.size()), program.data()};
  const auto install = [&] {
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &filter) ==
           0;
  };
  // Only a process without CAP_SYS_ADMIN has to give up set-user-ID programs.
  if (install() || (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && install())) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(std::string("seccomp is denied: ") + std::strerror(errno));
}

}  // namespace try_::clock
