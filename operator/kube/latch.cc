#include "operator/kube/latch.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/check.h"

namespace ptah::kube {

Latch::Latch() : descriptor_(eventfd(0, EFD_CLOEXEC)) {
  STOPGAP_CHECK(descriptor_ >= 0, std::strerror(errno));
}

Latch::~Latch() { close(descriptor_); }

void Latch::Set() { eventfd_write(descriptor_, 1); }

bool Latch::WaitFor(int64_t timeout_ms) const {
  pollfd awaited{descriptor_, POLLIN, 0};
  return TEMP_FAILURE_RETRY(poll(&awaited, 1, static_cast<int>(timeout_ms))) > 0;
}

}  // namespace ptah::kube
