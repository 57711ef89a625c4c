// The state oracle: compares the objects and the external state of two snapshots.
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers", OSDI 2022.

#ifndef TRY_ORACLES_STATE_H_
#define TRY_ORACLES_STATE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/snapshot.h"

namespace try_ {

// Returns the paths whose values differ. A list's order counts only if its items are equal.
std::vector<std::string> ChangedPaths(const Fields& one, const Fields& other);

// Returns the missing, extra and stuck objects, and the differing fields.
Differences Compare(const Snapshot& expected, const Snapshot& found);

int64_t CountOfKind(const Snapshot& state, const std::string& kind);

}  // namespace try_

#endif  // TRY_ORACLES_STATE_H_
