// State keys, and a hash table that maps them to dense node numbers.
//
// A key is a hash of a state's content, computed by the system under test. The engine merges states
// with equal keys, so a key must cover everything that affects future behaviour. With 128 bits, the
// probability of a collision among a million states is below 10^-26.
#ifndef ENGINE_KEY_H_
#define ENGINE_KEY_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace engine {

// A hash of a state's content. Must not depend on addresses. {0, 0} means "no state".
struct Key128 {
  uint64_t hi = 0;
  uint64_t lo = 0;
  friend auto operator<=>(const Key128&, const Key128&) = default;
};

// Returns 32 lower-case hex digits.
std::string KeyText(Key128 key);

// Numbers keys 0, 1, 2, ... in the order in which they are first seen. Open addressing over 8-byte
// slots (a number and a tag of the key), so a probe for a new key rarely touches the keys
// themselves. Costs 16 bytes a key plus 11 to 23 bytes of slots.
class KeyIndex {
 public:
  KeyIndex();

  struct Numbered {
    uint32_t number;
    bool is_new;
  };
  // Returns the number of `key`, giving it the next one if it has none.
  Numbered Intern(Key128 key);

  // Returns the number of `key`, or nullopt if it was never interned.
  std::optional<uint32_t> Find(Key128 key) const;

  Key128 KeyOf(uint32_t number) const { return keys_[number]; }
  size_t size() const { return keys_.size(); }

  // Estimated memory use. Computed from element counts, so it is the same on every machine.
  size_t bytes() const { return keys_.size() * sizeof(Key128) + slots_.size() * sizeof(Slot); }

 private:
  struct Slot {
    uint32_t number_plus_one = 0;  // 0: the slot is free.
    uint32_t tag = 0;
  };

  size_t SlotOf(Key128 key, uint64_t mixed) const;
  void Grow();

  std::vector<Key128> keys_;
  std::vector<Slot> slots_;  // A power of two, at most 7/10 full.
};

}  // namespace engine

#endif  // ENGINE_KEY_H_
