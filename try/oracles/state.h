// The state oracle: two convergence points are equal, and so are the copies of their fresh values.
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers", OSDI 2022.

#ifndef TRY_ORACLES_STATE_H_
#define TRY_ORACLES_STATE_H_

#include <map>
#include <string>
#include <utility>

#include "try/oracles/difference.h"
#include "try/oracles/snapshot.h"

namespace try_ {

// Returns the missing, extra and terminating objects, the differing fields and orders, and the
// copies that only `expected` has.
Differences CompareStates(const Snapshot& expected, const Snapshot& found);

// A field that holds fresh values: a family and a generic path. Both are empty for the objects'
// current resourceVersions.
using Slot = std::pair<std::string, std::string>;

// For each slot and each other one: how many values of the first the second contains, whether
// plain, in base64 or as an unsalted MD5 or SHA digest.
std::map<std::pair<Slot, Slot>, size_t> CopiesIn(const Snapshot& state);

// Returns the values of the fields within `path` on one line, or "" if there is none.
std::string ValueAt(const Object& object, const std::string& path);

}  // namespace try_

#endif  // TRY_ORACLES_STATE_H_
