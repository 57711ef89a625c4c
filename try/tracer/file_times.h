// Shows a container the timestamps of files in virtual time, with a resolution of one second.
//
// The kernel stamps files with the real time. Tracing each write would be slow, so the tracer
// records the real time at which each virtual second begins, and translates the results of stat(2).
// A time that a program has set with utimensat(2) stays. An unchanged file of an image has its
// modification time for all timestamps, but is always older than the first container.
//
// See: inode(7); https://docs.kernel.org/filesystems/multigrain-ts.html.

#ifndef TRY_TRACER_FILE_TIMES_H_
#define TRY_TRACER_FILE_TIMES_H_

#include <sys/syscall.h>

#include <cstdint>
#include <initializer_list>
#include <map>

#include "absl/status/status.h"
#include "try/tracer/page.h"
#include "try/tracer/tracee.h"

namespace try_::tracer {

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
  // Rewrites `all` timestamps of a file. `Timestamp` is timespec or statx_timestamp.
  template <typename Timestamp>
  void Translate(Timestamp changed, Timestamp modified,
                 std::initializer_list<Timestamp*> all) const;

  std::map<Nanos, int64_t> seconds_;  // Virtual Unix times, by the real times at which they began.
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_FILE_TIMES_H_
