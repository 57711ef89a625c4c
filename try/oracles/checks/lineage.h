// The relation "this object can replace that one". A repair may give a replacement another number
// or another generated name, but it keeps the kind, the owner and the stem of the name.
// See: docs/internals/try.md#requirements
#ifndef TRY_ORACLES_CHECKS_LINEAGE_H_
#define TRY_ORACLES_CHECKS_LINEAGE_H_

#include "try/state/snapshot.h"

namespace try_ {

// Equal for objects that can replace each other. Both names are without their numbers.
struct Lineage {
  Subject name = {}, owner = {};
  friend auto operator<=>(const Lineage&, const Lineage&) = default;
};

// Returns the subject with "*" for each word of its name that has a digit.
Subject Unnumbered(Subject object);

// Returns the lineage of an object whose owner, if it has one, still exists.
Lineage LineageOf(const Object& object);

// Returns whether two objects have the same content, apart from their metadata, their status and
// the words of their names. Objects without content never do.
bool HaveSameContent(const Object& one, const Object& other);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_LINEAGE_H_
