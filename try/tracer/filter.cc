#include "try/tracer/filter.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cstddef>
#include <cstring>
#include <span>
#include <vector>

#include "try/tracer/scheduler.h"

namespace try_::tracer {
namespace {

using Program = std::vector<sock_filter>;

constexpr sock_filter kAllow = BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW);
constexpr sock_filter kTrace = BPF_STMT(BPF_RET, SECCOMP_RET_TRACE);
constexpr sock_filter kDeny = BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS);
constexpr sock_filter kForbid = BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | EPERM);
constexpr sock_filter kSucceed = BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | 0);

sock_filter Load(uint32_t offset) { return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset); }
sock_filter LoadArgument(int index) { return Load(offsetof(seccomp_data, args) + 8 * index); }
sock_filter SkipIf(uint32_t value, uint8_t count) {
  return BPF_JUMP(BPF_JMP | BPF_JEQ, value, count, 0);
}
sock_filter SkipUnless(uint32_t value, uint8_t count) {
  return BPF_JUMP(BPF_JMP | BPF_JEQ, value, 0, count);
}

// The first rule for a call applies.
Program BuildFilter(bool is_container) {
  Program program = {Load(offsetof(seccomp_data, nr))};
  const auto add = [&](int number, const Program& rule) {
    program.push_back(SkipUnless(number, rule.size()));
    program.insert(program.end(), rule.begin(), rule.end());
  };
  // A poll without a timeout must yield, or Node.js spins. Go, whose code is below 4 GiB, makes one
  // before each wait and needs no such help.
  add(SYS_epoll_pwait, {Load(offsetof(seccomp_data, instruction_pointer) + 4), SkipUnless(0, 2),
                        LoadArgument(3), SkipIf(0, 1), kTrace, kAllow});
  add(SYS_fcntl, {LoadArgument(1), SkipIf(F_SETLKW, 2), SkipIf(F_OFD_SETLKW, 1), kAllow, kTrace});
  for (const TimedCall& call : kTimedCalls) add(call.number, {kTrace});
  for (const std::span<const int> calls : std::initializer_list<std::span<const int>>{
           kReadingCalls, kSignalledCalls, kLockingCalls, kEmulatedCalls, kTimerCalls,
           kSignallingCalls, kObservedCalls}) {
    for (const int number : calls) add(number, {kTrace});
  }
  if (is_container) {
    for (const int number : kIdentityCalls) add(number, {kTrace});
    for (const int number : kStatCalls) add(number, {kTrace});
    for (const int number : kOwnershipCalls) add(number, {kSucceed});
    // These reach the host's control groups and keys. Container runtimes forbid them too.
    for (const int number :
         {SYS_mount, SYS_umount2, SYS_fsopen, SYS_fsmount, SYS_fspick, SYS_open_tree,
          SYS_move_mount, SYS_keyctl, SYS_add_key, SYS_request_key})
      add(number, {kForbid});
  }
  // These would wait in real time. Programs fall back on epoll, futex and setitimer.
  constexpr int kFutexWaitv = 449;
  for (const int number : {SYS_io_uring_setup, kFutexWaitv, SYS_timer_create}) add(number, {kDeny});
  program.push_back(kAllow);
  return program;
}

// Returns the result of seccomp(2).
int Install(Program program, int flags) {
  const sock_fprog filter = {static_cast<uint16_t>(program.size()), program.data()};
  const auto install = [&] {
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                   &filter);
  };
  // Only a process without CAP_SYS_ADMIN has to give up set-user-ID programs.
  const int result = install();
  return result >= 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ? result : install();
}

}  // namespace

absl::Status InstallFilter(bool is_container) {
  if (Install(BuildFilter(is_container), 0) == 0) return absl::OkStatus();
  return absl::PermissionDeniedError(std::string("seccomp is denied: ") + std::strerror(errno));
}

int InterceptRandom(uint32_t size) {
  return Install({Load(offsetof(seccomp_data, nr)), SkipUnless(SYS_getrandom, 3), LoadArgument(1),
                  SkipUnless(size, 1), BPF_STMT(BPF_RET, SECCOMP_RET_USER_NOTIF), kAllow},
                 SECCOMP_FILTER_FLAG_NEW_LISTENER);
}

}  // namespace try_::tracer
