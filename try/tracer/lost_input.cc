#include "try/tracer/lost_input.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <climits>
#include <cstdint>

#include "try/tracer/waits.h"

namespace try_::tracer {
namespace {

// Returns the peer in the form of Page::LostSender, or 0 if it has no IPv4 address.
uint64_t PeerOf(int socket) {
  union {
    sockaddr any;
    sockaddr_in v4;
    sockaddr_in6 v6;
  } peer = {.v6 = {}};
  socklen_t size = sizeof peer;
  if (getpeername(socket, &peer.any, &size) != 0) return 0;
  const auto sender = [](uint32_t address, uint16_t port) {
    return uint64_t{ntohl(address)} << 16 | ntohs(port);
  };
  if (peer.any.sa_family == AF_INET) return sender(peer.v4.sin_addr.s_addr, peer.v4.sin_port);
  const bool is_mapped = peer.any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&peer.v6.sin6_addr);
  return is_mapped ? sender(peer.v6.sin6_addr.s6_addr32[3], peer.v6.sin6_port) : 0;
}

}  // namespace

void DropLostInput(Tracee& tracee, int process, Page& page) {
  if (page.LostSender() == 0 || !std::ranges::contains(kReadingCalls, tracee.call())) return;
  Descriptors duplicates;
  const int socket = duplicates.Add(process, static_cast<int>(tracee.argument(0)), 0);
  if (PeerOf(socket) != page.LostSender()) return;
  page.ClearLostSender();
  // With MSG_TRUNC, TCP discards the bytes instead of copying them. See: tcp(7).
  while (recv(socket, nullptr, INT_MAX, MSG_DONTWAIT | MSG_TRUNC) > 0) continue;
  shutdown(socket, SHUT_RDWR);
}

}  // namespace try_::tracer
