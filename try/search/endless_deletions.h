// Decides whether a deletion that is unfinished in the reference run is a bug. Otherwise it makes
// the result inconclusive.

#ifndef TRY_SEARCH_ENDLESS_DELETIONS_H_
#define TRY_SEARCH_ENDLESS_DELETIONS_H_

#include <set>

#include "try/oracles/reference/deletions.h"
#include "try/oracles/reference/problem.h"
#include "try/oracles/rules/rules.h"
#include "try/search/session.h"

namespace try_ {

// Returns the StuckDeletionsIn the run, apart from those that end in a longer run or that a rule
// accepts as unready. It may execute that run.
StuckDeletions EndlessDeletionsIn(const RunRecord& reference, Session& session);

// Returns the problems that remain if the user accepts such a deletion: the panics, and the steps
// and expectations that fail. They make a result without a bug inconclusive.
Problems ProblemsBesideDeletions(const RunRecord& reference, const Rules& rules,
                                 std::set<size_t>& used);

}  // namespace try_

#endif  // TRY_SEARCH_ENDLESS_DELETIONS_H_
