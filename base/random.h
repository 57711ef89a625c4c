// A seeded random number generator with the same output everywhere, unlike the standard
// distributions.
//
// See: SplitMix64, in Steele, Lea and Flood, "Fast splittable pseudorandom number generators".
#ifndef BASE_RANDOM_H_
#define BASE_RANDOM_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>

#include "base/check.h"

namespace base {

class Random {
 public:
  explicit Random(uint64_t seed) : state_(seed) {}

  uint64_t Next() {
    uint64_t mixed = state_ += 0x9e3779b97f4a7c15;
    mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
    mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
    return mixed ^ (mixed >> 31);
  }

  // Returns a number from 0 to `end` - 1. Requires `end` > 0.
  size_t Below(size_t end) {
    STOPGAP_CHECK(end > 0, "there is nothing to choose from");
    return static_cast<size_t>(Next() % end);
  }

  // Returns a number from `min` to `max`, inclusive.
  int Between(int min, int max) { return min + static_cast<int>(Below(max - min + 1)); }

  // Returns true with a probability of `percent` in 100.
  bool Percent(int percent) { return Between(0, 99) < percent; }

  // Return one element of a list, which must not be empty.
  template <class List>
  const auto& OneOf(const List& list) {
    return list[Below(list.size())];
  }
  template <class T>
  T OneOf(std::initializer_list<T> list) {
    return list.begin()[Below(list.size())];
  }

 private:
  uint64_t state_;
};

}  // namespace base

#endif  // BASE_RANDOM_H_
