// Compares snapshots and describes the differences in terms of Kubernetes objects and fields.

#ifndef LIVE_ORACLES_DIFFERENCE_H_
#define LIVE_ORACLES_DIFFERENCE_H_

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "live/oracles/snapshot.h"

namespace live {

// One deviation of a run's end state from the expected state.
struct Difference {
  enum class Kind : uint8_t {
    kMissing,        // An expected object does not exist.
    kExtra,          // An unexpected object exists.
    kField,          // A field has a different value.
    kNotRun,         // An expected command was not executed in a Pod.
    kRunTwice,       // An --at-most-once command was repeated.
    kExternal,       // The output of --dependency-dump differs.
    kOutdated,       // An object is Ready or Available with an old observedGeneration.
    kInvariant,      // An --invariant is violated.
    kStuckDeleting,  // An object still has a deletionTimestamp.
    kNeverIdle,      // The run timed out.
    kExited,         // The controller exited unexpectedly.
  };
  Kind kind = Kind::kField;
  std::string object = {};  // "Task default/a", or the command.
  std::string field = {};   // "status.phase", or the invariant.
  std::string expected = {};
  std::string found = {};
  std::string owner = {};  // The owner of a missing or extra object.
  friend auto operator<=>(const Difference&, const Difference&) = default;
};
using Differences = std::vector<Difference>;

// Returns the differences in objects, executed commands and external state.
Differences Compare(const Snapshot& expected, const Snapshot& found);

// Returns the problems that need no reference run to detect: kStuckDeleting and kOutdated.
// `snapshot` must be a converged state.
Differences CheckEndState(const Snapshot& snapshot);

// Returns true for a field difference in which both values resemble passwords, digests or IDs: at
// least eight characters of JSON, including a digit.
bool LooksRandom(const Difference& difference);

// Selects the differing fields to mask. Use kRandomFields (see LooksRandom) for intermediate
// states, where a field may differ only because one run has progressed further.
enum class MaskScope : uint8_t { kAllFields, kRandomFields };

// Returns `known` extended by the differences between snapshots of two reference runs. If object
// names differ in a random suffix, only the names are added, because fields cannot be compared
// until the objects are matched. Apply the new mask and call again to add the fields.
Mask LearnMask(const Snapshot& one, const Snapshot& other, MaskScope scope, Mask known);

// Returns one line to print after the object's name, such as "is missing".
std::string Describe(const Difference& difference);

}  // namespace live

#endif  // LIVE_ORACLES_DIFFERENCE_H_
