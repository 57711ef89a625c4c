#include "try/clock/file_times.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <iterator>
#include <string>

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "base/status_macros.h"

namespace try_::clock {
namespace {

Nanos RealTime() {
  timespec time = {};
  clock_gettime(CLOCK_REALTIME, &time);  // NOLINT(clock)
  return time.tv_sec * kSecond + time.tv_nsec;
}

// Returns a real time that is after every timestamp so far, and not after any later one. The clock
// itself will not do, because the kernel stamps files with a coarse clock that lags behind it.
absl::StatusOr<Nanos> NextTimestamp() {
  // With multigrain timestamps, a file that is read and changed within a tick gets the exact time.
  constexpr int kAttemptsWithoutPause = 2;
  constexpr useconds_t kPauseUs = 500;
  const Nanos now = RealTime();
  const int file = memfd_create("timestamp", MFD_CLOEXEC);
  const absl::Cleanup closer = [&] { close(file); };
  struct stat about;
  for (int attempts = 1; file >= 0 && futimens(file, nullptr) == 0 && fstat(file, &about) == 0;
       ++attempts) {
    const Nanos stamp = about.st_mtim.tv_sec * kSecond + about.st_mtim.tv_nsec;
    if (stamp > now) return stamp;
    if (attempts >= kAttemptsWithoutPause) usleep(kPauseUs);
  }
  return absl::UnavailableError(std::string("cannot set a file's time: ") + std::strerror(errno));
}

}  // namespace

absl::Status FileTimes::Follow(const Page& page) {
  const int64_t second = (page.Now() + page.OffsetOf(CLOCK_REALTIME)) / kSecond;
  if (seconds_.empty()) seconds_[page.RealStart()] = second;
  if (seconds_.rbegin()->second == second) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Nanos boundary, NextTimestamp());
  seconds_[boundary] = second;
  return absl::OkStatus();
}

template <typename Timestamp>
void FileTimes::Translate(Timestamp& time) const {
  // The test for a whole second keeps a copied timestamp even if the virtual date is the real one.
  const bool may_be_from_kernel =
      time.tv_nsec != 0 && time.tv_sec > 0 && time.tv_sec <= RealTime() / kSecond;
  if (!may_be_from_kernel) return;
  const auto following = seconds_.upper_bound(time.tv_sec * kSecond + time.tv_nsec);
  if (following == seconds_.begin()) return;
  time.tv_sec = std::prev(following)->second;
  time.tv_nsec = 0;
}

void FileTimes::TranslateResult(Tracee tracee) const {
  if (tracee.registers().rax != 0) return;
  if (tracee.call() == SYS_statx) {
    const uint64_t address = tracee.argument(4);
    struct statx about;
    if (!tracee.Read(address, &about, sizeof about)) return;
    for (auto* time : {&about.stx_atime, &about.stx_btime, &about.stx_ctime, &about.stx_mtime})
      Translate(*time);
    tracee.Write(address, &about, sizeof about);
  } else {
    const uint64_t address = tracee.argument(tracee.call() == SYS_newfstatat ? 2 : 1);
    struct stat about;
    if (!tracee.Read(address, &about, sizeof about)) return;
    for (auto* time : {&about.st_atim, &about.st_ctim, &about.st_mtim}) Translate(*time);
    tracee.Write(address, &about, sizeof about);
  }
}

}  // namespace try_::clock
