// Windows: what a stop leaves at one side of a durable write, and what the next pass of the same
// resource makes of it.
//
// They are told apart by what the resource's claim does: a reading may always run again, a change
// of the database never by mistake.
//
// See: docs/lifecycle/concepts.md, docs/gate/durable-writes.md.

#ifndef MODEL_PASSES_WINDOWS_H_
#define MODEL_PASSES_WINDOWS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"
#include "model/passes/writes.h"
#include "sim/state/truth.h"
#include "sim/state/world.h"

namespace model {

// What the claim of a resource is for.
enum class ClaimKind : uint8_t { kNone, kReading, kChange };

// Returns "no operation", "reading" or "change".
absl::string_view ClaimKindName(ClaimKind kind);

// Returns what the resource's claim is for, before a write or, where there was none, after it.
ClaimKind ClaimKindAt(const sim::World& before, const sim::World& after,
                      const lifecycle::api::Key& resource);

// One side of a durable write at which a process was stopped in a pass.
struct Boundary {
  size_t process = 0;
  lifecycle::api::Key resource;
  WriteSet writes;
  bool after = false;
  ClaimKind claim = ClaimKind::kNone;
  friend auto operator<=>(const Boundary&, const Boundary&) = default;
};

// A window over all runs of a scenario.
struct WindowKey {
  sim::Family family = sim::Family::kSchema;
  Write write = Write::kFinalizerAdded;
  ClaimKind claim = ClaimKind::kNone;
  bool after = false;
  friend auto operator<=>(const WindowKey&, const WindowKey&) = default;
};

// How often a stop led there, and what the next pass concluded: by the number of things that had
// gone wrong, the stop included.
struct WindowRow {
  uint64_t stops = 0;
  std::map<uint32_t, std::map<std::string, uint64_t>> next;
  friend bool operator==(const WindowRow&, const WindowRow&) = default;
};

}  // namespace model

#endif  // MODEL_PASSES_WINDOWS_H_
