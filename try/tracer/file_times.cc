#include "try/tracer/file_times.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <string>

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace try_::tracer {
namespace {

template <typename Timestamp>
Nanos NanosOf(const Timestamp& time) {
  return std::clamp<Nanos>(time.tv_sec, 0, UINT32_MAX) * kSecond + time.tv_nsec;
}

Nanos RealTime() {
  timespec time = {};
  clock_gettime(CLOCK_REALTIME, &time);  // NOLINT(clock)
  return NanosOf(time);
}

absl::StatusOr<Nanos> Touch(int file) {
  struct stat info;
  if (file < 0 || futimens(file, nullptr) != 0 || fstat(file, &info) != 0)
    return absl::UnavailableError(std::string("cannot set a file's time: ") + std::strerror(errno));
  return NanosOf(info.st_mtim);
}

// Returns a real time that is after every timestamp so far, and not after any later one. RealTime
// will not do, because the kernel stamps files with a coarse clock that lags behind it. With
// multigrain timestamps, the second Touch advances that clock.
absl::StatusOr<Nanos> NextTimestamp() {
  constexpr useconds_t kPauseUs = 200;
  const int file = memfd_create("timestamp", MFD_CLOEXEC);
  const absl::Cleanup closer = [&] { close(file); };
  ASSIGN_OR_RETURN(const Nanos latest, Touch(file));
  for (;; usleep(kPauseUs)) {
    ASSIGN_OR_RETURN(const Nanos next, Touch(file));
    if (next != latest) return next;
  }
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
void FileTimes::Translate(Timestamp changed, Timestamp modified,
                          std::initializer_list<Timestamp*> all) const {
  STOPGAP_CHECK(!seconds_.empty(), "Follow precedes a container's first turn");
  const auto [real_start, virtual_start] = *seconds_.begin();
  // statx may leave out a time that was not requested.
  const bool is_unchanged = changed.tv_sec != 0 && NanosOf(changed) < real_start;
  const Nanos now = RealTime();
  for (Timestamp* time : all) {
    const Nanos real = NanosOf(*time);
    // A whole second has been copied from another file, even if the virtual date is the real one.
    const bool is_from_kernel = real >= real_start && real <= now && time->tv_nsec != 0;
    if (!is_unchanged && !is_from_kernel) continue;
    time->tv_sec = is_unchanged ? std::min<int64_t>(modified.tv_sec, virtual_start - 1)
                                : std::prev(seconds_.upper_bound(real))->second;
    time->tv_nsec = 0;
  }
}

void FileTimes::TranslateResult(Tracee tracee) const {
  if (tracee.registers().rax != 0) return;
  if (tracee.call() == SYS_statx) {
    const uint64_t address = tracee.argument(4);
    struct statx info;
    if (!tracee.Read(address, &info, sizeof info)) return;
    Translate(info.stx_ctime, info.stx_mtime,
              {&info.stx_atime, &info.stx_btime, &info.stx_ctime, &info.stx_mtime});
    tracee.Write(address, &info, sizeof info);
  } else {
    const uint64_t address = tracee.argument(tracee.call() == SYS_newfstatat ? 2 : 1);
    struct stat info;
    if (!tracee.Read(address, &info, sizeof info)) return;
    Translate(info.st_ctim, info.st_mtim, {&info.st_atim, &info.st_ctim, &info.st_mtim});
    tracee.Write(address, &info, sizeof info);
  }
}

}  // namespace try_::tracer
