// Keys and counters for the durable-write table.
//
// A window is the stored state that a crash leaves just before or after a durable write. Windows
// are grouped by the kind of claim, because a read-only operation is safe to repeat and an Apply is
// not.
//
// See: docs/lifecycle/overview.md, docs/gate/durable-writes.md.

#ifndef MODEL_PASSES_WINDOWS_H_
#define MODEL_PASSES_WINDOWS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"
#include "model/catalog/writes.h"
#include "sim/state/truth.h"
#include "sim/state/world.h"

namespace model {

// Whether a resource has no claim, a read-only claim or the claim of an Apply.
enum class ClaimKind : uint8_t { kNone, kReading, kChange };

// Returns "no operation", "reading" or "change".
absl::string_view ClaimKindName(ClaimKind kind);

// Returns the kind of the resource's claim in `before` or, if there is none, in `after`.
ClaimKind ClaimKindAt(const sim::World& before, const sim::World& after,
                      const lifecycle::api::Key& resource);

// A crash point: just before or after one durable write of a pass.
struct Boundary {
  size_t process = 0;
  lifecycle::api::Key resource;
  WriteSet writes;
  bool after = false;
  ClaimKind claim = ClaimKind::kNone;
  // The source line of a write that is not recognized, since several may share a name. Otherwise
  // empty.
  std::string source = {};
  friend auto operator<=>(const Boundary&, const Boundary&) = default;
  template <class Hash>
  friend Hash AbslHashValue(Hash hash, const Boundary& one) {
    hash = Hash::combine(std::move(hash), one.resource.name, one.after, one.claim);
    for (const Write write : one.writes) hash = Hash::combine(std::move(hash), write);
    return hash;
  }
};

// Identifies a window across all runs of a scenario.
struct WindowKey {
  sim::Family family = sim::Family::kSchema;
  Write write = Write::kFinalizerAdded;
  ClaimKind claim = ClaimKind::kNone;
  bool after = false;
  friend auto operator<=>(const WindowKey&, const WindowKey&) = default;
};

// Statistics for one window. `stops` counts the crashes that led to it. `next` counts the verdicts
// of the following pass, by number of faults (including the crash) and then by verdict name.
struct WindowRow {
  uint64_t stops = 0;
  std::map<uint32_t, std::map<std::string, uint64_t>> next;
  friend bool operator==(const WindowRow&, const WindowRow&) = default;
};

}  // namespace model

#endif  // MODEL_PASSES_WINDOWS_H_
