// Redirects the vDSO's clock_gettime, gettimeofday and time to code that reads the shared Page.
// Its getrandom fails, so that programs make the system call.
//
// The code goes into the padding after the vDSO's ELF image. The patch is private to a process and
// is inherited by fork.
//
// See: vdso(7).

#ifndef TRY_TRACER_VDSO_H_
#define TRY_TRACER_VDSO_H_

#include <array>
#include <vector>

#include "absl/status/statusor.h"
#include "try/tracer/tracee.h"

namespace try_::tracer {

class VdsoPatch {
 public:
  // Prepares a patch from this process's vDSO. `page_file` holds the Page, and must stay open.
  // Errors: FailedPrecondition if there is no vDSO, or it lacks a function or free space.
  static absl::StatusOr<VdsoPatch> Prepare(int page_file);

  struct Scope {
    uint32_t clocks;     // kAllClocks or kWallClocks.
    Nanos reading_cost;  // Added to the time by each reading.
  };

  // Patches a process that is stopped at exec, and leaves it stopped before its first instruction.
  // Errors: FailedPrecondition for a 32-bit program; PermissionDenied if the patch cannot be
  // written or the Page cannot be mapped.
  absl::Status Apply(pid_t process, Scope scope) const;

  using Arguments = std::array<uint64_t, 6>;

  // Makes a process that Apply has just left stopped execute a system call that does not block.
  // Returns its result or -errno.
  int64_t Call(pid_t process, int number, Arguments arguments) const;

 private:
  size_t OffsetOf(const char* label) const;

  int page_file_ = -1;
  std::vector<char> image_;  // The patched vDSO.
  size_t code_offset_ = 0;
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_VDSO_H_
