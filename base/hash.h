// A 128-bit hash of a sequence of values, used to fingerprint states.
//
// The algorithm is XXH3-128 (xxHash 0.8), whose output is the same on every platform and release.
// It is not cryptographic. Add values field by field; never add addresses or raw struct memory.

#ifndef BASE_HASH_H_
#define BASE_HASH_H_

#include <compare>
#include <cstddef>
#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"

namespace base {

struct Hash128 {
  uint64_t hi = 0;
  uint64_t lo = 0;
  friend bool operator==(const Hash128&, const Hash128&) = default;
  friend auto operator<=>(const Hash128&, const Hash128&) = default;
};

// Hash-table functor for Hash128 keys, which need no further mixing.
struct HashOfHash {
  size_t operator()(const Hash128& hash) const { return hash.lo; }
};

// Returns the two's complement bits of `value`, for Hasher::Int.
inline uint64_t Bits(int64_t value) { return static_cast<uint64_t>(value); }

// Returns the XXH3-64 hash of `text`. For a single short text, this is much faster than Hasher.
uint64_t Hash64(absl::string_view text);

// Encodes values as 64-bit words and hashes them. Strings are prefixed with their length, so
// ("ab", "c") and ("a", "bc") differ. Types are not encoded: callers add fields in a fixed order.
class Hasher {
 public:
  Hasher& Int(uint64_t value) {
    words_.push_back(value);
    return *this;
  }
  Hasher& Bool(bool value) { return Int(value ? 2 : 1); }
  Hasher& Hash(const Hash128& value) { return Int(value.hi).Int(value.lo); }
  Hasher& Text(absl::string_view text);
  // Adds all values that were added to `other`.
  Hasher& Append(const Hasher& other);

  // Returns the hash of the values added so far. More values may be added afterwards.
  Hash128 Finish() const;

 private:
  // Most inputs are short. Buffering them avoids a call to XXH3's streaming API for every field.
  absl::InlinedVector<uint64_t, 128> words_;
};

}  // namespace base

#endif  // BASE_HASH_H_
