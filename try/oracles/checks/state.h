// The state oracle: two convergence points are equal, and so are the copies of their fresh values.
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers", OSDI 2022.

#ifndef TRY_ORACLES_CHECKS_STATE_H_
#define TRY_ORACLES_CHECKS_STATE_H_

#include <map>
#include <optional>
#include <string>

#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns the missing, extra and terminating objects, the differing fields and orders, and the
// copies that only `expected` has.
Differences CompareStates(const Snapshot& expected, const Snapshot& found);

// Two fields that hold fresh values. Each is a family and a generic path.
struct Copy {
  Place source;
  std::optional<Place> holder;  // If unset, `source` holds the objects' current resourceVersions.
  friend auto operator<=>(const Copy&, const Copy&) = default;
};

// Returns how many values of each source each other field contains, whether plain, in base64 or as
// an unsalted MD5 or SHA digest.
std::map<Copy, size_t> CopiesIn(const Snapshot& state);

// Returns the values of the fields within `path` on one line, or "" if there is none.
std::string ValueAt(const Object& object, const std::string& path);

// Returns `path`, or that of the outermost list item on it that one of the objects lacks.
std::string ItemOrField(const std::string& path, const Object& one, const Object& other);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_STATE_H_
