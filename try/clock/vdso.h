// Redirects the vDSO's clock_gettime, gettimeofday and time to code that reads the shared Page.
//
// The code goes into the padding after the vDSO's ELF image. The patch is private to a process and
// is inherited by fork.
//
// See: vdso(7).

#ifndef TRY_CLOCK_VDSO_H_
#define TRY_CLOCK_VDSO_H_

#include <vector>

#include "absl/status/statusor.h"
#include "try/clock/tracee.h"

namespace try_::clock {

class VdsoPatch {
 public:
  // Prepares a patch from this process's vDSO. `segment` is the Page's System V shared memory id.
  // Errors: FailedPrecondition if there is no vDSO, or it lacks a function or free space.
  static absl::StatusOr<VdsoPatch> Prepare(int segment);

  // Patches a process that is stopped at exec. When resumed, it makes the `time` system call (which
  // shows whether it has the seccomp filter), attaches the Page and stops with SIGTRAP.
  // Errors: FailedPrecondition for a 32-bit program; PermissionDenied if the write fails.
  absl::Status Begin(Tracee& tracee) const;

  // Completes the patch at that SIGTRAP. The caller then restores the registers from before Begin.
  // `clocks` is kAllClocks or kWallClocks. Errors: PermissionDenied if attaching or writing failed.
  absl::Status Finish(Tracee& tracee, uint32_t clocks) const;

 private:
  int segment_ = -1;
  std::vector<char> image_;  // The patched vDSO.
  size_t code_offset_ = 0;
};

}  // namespace try_::clock

#endif  // TRY_CLOCK_VDSO_H_
