// A one-time signal between threads that can be awaited together with sockets.

#ifndef OPERATOR_KUBE_LATCH_H_
#define OPERATOR_KUBE_LATCH_H_

#include <cstdint>

namespace ptah::kube {

// All methods are thread-safe.
class Latch {
 public:
  Latch();
  ~Latch();
  Latch(const Latch&) = delete;
  Latch& operator=(const Latch&) = delete;

  void Set();
  bool IsSet() const { return WaitFor(0); }
  void Wait() const { WaitFor(-1); }
  // Blocks until the latch is set or the timeout passes, and returns whether it is set.
  bool WaitFor(int64_t timeout_ms) const;
  // A file descriptor that stays readable once the latch is set. Do not read it.
  int descriptor() const { return descriptor_; }

 private:
  const int descriptor_;
};

}  // namespace ptah::kube

#endif  // OPERATOR_KUBE_LATCH_H_
