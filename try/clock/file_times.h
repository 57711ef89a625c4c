// Shows a container the timestamps of files in virtual time, with a resolution of one second.
//
// The kernel stamps files with the real time. Tracing each write would be slow, so the tracer
// records the real time at which each virtual second begins, and translates the results of stat(2).
// A timestamp from outside the tracer's life, as in an image or from utimensat(2), stays as it is.
//
// See: inode(7); https://docs.kernel.org/filesystems/multigrain-ts.html.

#ifndef TRY_CLOCK_FILE_TIMES_H_
#define TRY_CLOCK_FILE_TIMES_H_

#include <sys/syscall.h>

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "try/clock/page.h"
#include "try/clock/tracee.h"

namespace try_::clock {

inline constexpr int kStatCalls[] = {SYS_stat, SYS_lstat, SYS_fstat, SYS_newfstatat, SYS_statx};

class FileTimes {
 public:
  // Gives the files that change from now on the current second of `page`. The first call also
  // covers those since Page::RealStart. No program may be running. Before Linux 6.13, a new second
  // waits for the kernel's next tick. Errors: Unavailable, if no file can be stamped.
  absl::Status Follow(const Page& page);

  // Rewrites the result of the call of kStatCalls from which `tracee` is returning.
  void TranslateResult(Tracee tracee) const;

 private:
  // `Timestamp` is timespec or statx_timestamp.
  template <typename Timestamp>
  void Translate(Timestamp& time) const;

  std::map<Nanos, int64_t> seconds_;  // Virtual Unix times, by the real times at which they began.
};

}  // namespace try_::clock

#endif  // TRY_CLOCK_FILE_TIMES_H_
