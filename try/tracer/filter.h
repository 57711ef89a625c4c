// The seccomp filter that stops a process at the system calls that the Scheduler must see: those
// that may block, and those whose results vary. All others run at full speed.
//
// See: seccomp(2), SECCOMP_RET_TRACE.

#ifndef TRY_TRACER_FILTER_H_
#define TRY_TRACER_FILTER_H_

#include "absl/status/status.h"

namespace try_::tracer {

// Applies the filter to this process, which must be traced, and to its future descendants. That of
// a container also has the calls of identity.h. Errors: PermissionDenied if the kernel refuses it.
absl::Status InstallFilter(bool is_container);

// Makes this process and its future descendants wait in each getrandom call for `size` bytes.
// Returns the descriptor of seccomp_unotify(2) that receives those calls, or -1 if that is denied.
int InterceptRandom(uint32_t size);

}  // namespace try_::tracer

#endif  // TRY_TRACER_FILTER_H_
