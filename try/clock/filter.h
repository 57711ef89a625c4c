// The seccomp filter that stops a process at system calls that involve time. All other calls, and
// waits without a timeout, run at full speed.
//
// See: seccomp(2), SECCOMP_RET_TRACE.

#ifndef TRY_CLOCK_FILTER_H_
#define TRY_CLOCK_FILTER_H_

#include "absl/status/status.h"

namespace try_::clock {

// Applies the filter to this process, which must be traced, and to its future descendants.
// Errors: PermissionDenied if the kernel refuses it.
absl::Status InstallFilter();

}  // namespace try_::clock

#endif  // TRY_CLOCK_FILTER_H_
