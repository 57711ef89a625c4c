// The oracle for random values, which cannot be compared across runs. Within a history, a stored
// value must stay until the reference run replaces it, and its copies must agree.

#ifndef TRY_ORACLES_VALUES_H_
#define TRY_ORACLES_VALUES_H_

#include <compare>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "try/oracles/difference.h"
#include "try/oracles/outcomes.h"

namespace try_ {

// A field that holds random values.
struct Slot {
  std::string family, path;
  friend auto operator<=>(const Slot&, const Slot&) = default;
};

// For each source and copy: how many of the source's values the copy contains, whether plain, in
// base64 or as a digest.
using Copies = std::map<std::pair<Slot, Slot>, size_t>;
Copies CopiesIn(const Snapshot& state);

// Returns kValueLost, kValueKept and kValueMismatch differences, and kField for a Secret's value of
// at most two thirds of the usual length or for a word in place of a number. A changed value is
// only a warning if the field's name suggests the identity of a process, or if it is in a status or
// an annotation and is neither a credential nor an identifier. A copy of a resourceVersion may
// change to the current one.
Differences CheckValues(const Stage& stage, const Outcomes& outcomes);

}  // namespace try_

#endif  // TRY_ORACLES_VALUES_H_
