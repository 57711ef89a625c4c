#include "engine/key.h"

#include <cstdio>

#include "base/check.h"

namespace engine {
namespace {

// The MurmurHash3 finalizer. Small systems use poorly distributed keys such as {0, 7}. The hash
// affects only lookups, not the numbering.
uint64_t Mix(Key128 key) {
  uint64_t h = key.lo ^ (key.hi * 0x9e3779b97f4a7c15u);
  h = (h ^ (h >> 33)) * 0xff51afd7ed558ccdu;
  h = (h ^ (h >> 33)) * 0xc4ceb9fe1a85ec53u;
  return h ^ (h >> 33);
}

}  // namespace

std::string KeyText(Key128 key) {
  char text[33];
  std::snprintf(text, sizeof(text), "%016llx%016llx", static_cast<unsigned long long>(key.hi),
                static_cast<unsigned long long>(key.lo));
  return text;
}

KeyIndex::KeyIndex() : slots_(64) {}

size_t KeyIndex::SlotOf(Key128 key, uint64_t mixed) const {
  const size_t mask = slots_.size() - 1;
  const uint32_t tag = static_cast<uint32_t>(mixed >> 32);
  for (size_t i = mixed & mask;; i = (i + 1) & mask) {
    const Slot& slot = slots_[i];
    if (slot.number_plus_one == 0) return i;
    if (slot.tag == tag && keys_[slot.number_plus_one - 1] == key) return i;
  }
}

KeyIndex::Numbered KeyIndex::Intern(Key128 key) {
  const uint64_t mixed = Mix(key);
  Slot& slot = slots_[SlotOf(key, mixed)];
  if (slot.number_plus_one != 0) return {slot.number_plus_one - 1, false};
  STOPGAP_CHECK(keys_.size() < 0x3fffffff, "more than 2^30 states");
  keys_.push_back(key);
  const uint32_t number = static_cast<uint32_t>(keys_.size() - 1);
  slot = {number + 1, static_cast<uint32_t>(mixed >> 32)};
  if (keys_.size() * 10 > slots_.size() * 7) Grow();
  return {number, true};
}

std::optional<uint32_t> KeyIndex::Find(Key128 key) const {
  const Slot& slot = slots_[SlotOf(key, Mix(key))];
  if (slot.number_plus_one == 0) return std::nullopt;
  return slot.number_plus_one - 1;
}

void KeyIndex::Grow() {
  slots_.assign(slots_.size() * 2, Slot{});
  for (size_t number = 0; number < keys_.size(); ++number) {
    const uint64_t mixed = Mix(keys_[number]);
    slots_[SlotOf(keys_[number], mixed)] = {static_cast<uint32_t>(number + 1),
                                            static_cast<uint32_t>(mixed >> 32)};
  }
}

}  // namespace engine
