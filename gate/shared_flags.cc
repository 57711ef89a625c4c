#include "gate/shared_flags.h"

#include <sys/mman.h>

#include <algorithm>
#include <atomic>

#include "base/check.h"

namespace gate {

SharedFlags::SharedFlags(size_t count)
    : bytes_(std::max<size_t>(count, 1)),
      flags_(static_cast<bool*>(
          mmap(nullptr, bytes_, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0))) {
  STOPGAP_CHECK(flags_ != MAP_FAILED, "there is no memory to share with the workers");
}

SharedFlags::~SharedFlags() { munmap(flags_, bytes_); }

// NOLINT(threads): the flags decide only what standard error shows and when a search is cancelled.
using AtomicFlag = std::atomic_ref<bool>;

bool SharedFlags::Set(size_t index) { return !AtomicFlag(flags_[index]).exchange(true); }

bool SharedFlags::IsSet(size_t index) const { return AtomicFlag(flags_[index]).load(); }

}  // namespace gate
