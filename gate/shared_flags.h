// Flags that a process shares with the workers that it forks later.

#ifndef GATE_SHARED_FLAGS_H_
#define GATE_SHARED_FLAGS_H_

#include <cstddef>

namespace gate {

class SharedFlags {
 public:
  // All flags are clear at first.
  explicit SharedFlags(size_t count);
  SharedFlags(const SharedFlags&) = delete;
  SharedFlags& operator=(const SharedFlags&) = delete;
  ~SharedFlags();

  // Returns true for only one of all the calls that set this flag.
  bool Set(size_t index);
  bool IsSet(size_t index) const;

 private:
  const size_t bytes_;
  bool* const flags_;
};

}  // namespace gate

#endif  // GATE_SHARED_FLAGS_H_
