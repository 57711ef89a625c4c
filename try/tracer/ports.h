// Gives connections reproducible source ports. The kernel would choose them at random.

#ifndef TRY_TRACER_PORTS_H_
#define TRY_TRACER_PORTS_H_

#include <cstdint>

namespace try_::tracer {

// The ports of one run, for all its programs. They lie above the kernel's own range, and are used
// in turn, so that no connection can fail because of an earlier one.
class SourcePorts {
 public:
  // Without `is_private`, nothing is assigned: other runs could use the same network at the time.
  explicit SourcePorts(bool is_private) : is_private_(is_private) {}

  // Binds a socket that is about to connect, unless it is no Internet socket, is bound already, or
  // all ports are in use.
  void Assign(int socket);

 private:
  static constexpr int kFirst = 61000, kCount = 65536 - kFirst;
  const bool is_private_;
  int64_t attempts_ = 0;
};

}  // namespace try_::tracer

#endif  // TRY_TRACER_PORTS_H_
