#include "base/hash.h"

#include <algorithm>
#include <bit>
#include <cstring>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace base {

static_assert(std::endian::native == std::endian::little,
              "Schedules store hashes of little-endian words.");

uint64_t Hash64(absl::string_view text) { return XXH3_64bits(text.data(), text.size()); }

Hasher& Hasher::Text(absl::string_view text) {
  Int(text.size());
  if (text.empty()) return *this;
  const size_t start = words_.size();
  words_.resize(start + (text.size() + sizeof(uint64_t) - 1) / sizeof(uint64_t));
  std::memcpy(&words_[start], text.data(), text.size());
  return *this;
}

Hasher& Hasher::Append(const Hasher& other) {
  const size_t start = words_.size();
  words_.resize(start + other.words_.size());
  std::ranges::copy(other.words_, words_.begin() + start);
  return *this;
}

Hash128 Hasher::Finish() const {
  const XXH128_hash_t hash = XXH3_128bits(words_.data(), words_.size() * sizeof(uint64_t));
  return {.hi = hash.high64, .lo = hash.low64};
}

}  // namespace base
