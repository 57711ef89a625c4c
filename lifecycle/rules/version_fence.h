// Version check that prevents a manager from modifying state written by a newer manager.
//
// One unsupported version fails the whole pass before it writes a finalizer, Lease, binding or
// claim.
//
// See: refuse-newer-state, fence-first.

#ifndef LIFECYCLE_RULES_VERSION_FENCE_H_
#define LIFECYCLE_RULES_VERSION_FENCE_H_

#include <cstdint>
#include <initializer_list>
#include <optional>

namespace lifecycle::rules {

// Returns true if `stored` is in [0, supported] or is nullopt (the record is absent). 0 means that
// the record predates the version field.
constexpr bool VersionAccepted(std::optional<int64_t> stored, int64_t supported) {
  return !stored || (*stored >= 0 && *stored <= supported);
}

// Returns true if all of a resource's stored versions are accepted.
constexpr bool PassAllowed(std::initializer_list<std::optional<int64_t>> stored,
                           int64_t supported) {
  for (const std::optional<int64_t>& version : stored) {
    if (!VersionAccepted(version, supported)) return false;
  }
  return true;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_VERSION_FENCE_H_
