// Describes a state by a few words, such as the phase of a resource.

#ifndef TRY_TABLE_ENDING_H_
#define TRY_TABLE_ENDING_H_

#include <set>
#include <string>
#include <vector>

#include "try/state/snapshot.h"
#include "try/state/write_name.h"

namespace try_ {

// Returns a clause such as "ends with `phase: Blocked` instead of `Ready`", or "" if the states are
// alike. It compares the `fields`. Without any, it compares the words at the top of the statuses of
// the `resources`, or else their conditions.
std::string EndingText(const Snapshot& usual, const Snapshot& found,
                       const std::set<Subject>& resources, const std::vector<std::string>& fields);

// Returns the value of the first of `fields` that the written object has, after or before the
// write. If it has none, the only other object of `state` that has the field counts.
std::string QualifierOf(const WrittenObject& written, const Snapshot& state,
                        const std::vector<std::string>& fields);

}  // namespace try_

#endif  // TRY_TABLE_ENDING_H_
