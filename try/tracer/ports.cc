#include "try/tracer/ports.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstddef>

namespace try_::tracer {

void SourcePorts::Assign(int socket) {
  // An unbound socket has the wildcard address. Both families have their port in the same place.
  static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
  sockaddr_in6 address = {};
  socklen_t size = sizeof address;
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) != 0) return;
  const bool is_internet = address.sin6_family == AF_INET || address.sin6_family == AF_INET6;
  if (!is_internet || address.sin6_port != 0 || !is_private_) return;
  // The previous run may have left the port in TIME_WAIT. Later, this run may still be using it.
  const int on = 1;
  if (attempts_ < kCount) setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  for (int left = kCount; left > 0; --left) {
    address.sin6_port = htons(kFirst + attempts_++ % kCount);
    const bool is_bound = bind(socket, reinterpret_cast<sockaddr*>(&address), size) == 0;
    if (is_bound || errno != EADDRINUSE) return;
  }
}

}  // namespace try_::tracer
