// Derives the rule that accepts a finding as a known bug. It matches only the differences that the
// finding's runs have shown.
// See: docs/try/findings.md#accepting-a-finding

#ifndef TRY_RESULTS_ACCEPTANCE_H_
#define TRY_RESULTS_ACCEPTANCE_H_

#include <vector>

#include "reports/result.pb.h"
#include "try/search/cause.h"
#include "try/search/environment.h"

namespace try_ {

// Sets the finding's `checks`, and its `objects` as "OBJECT: PATH" or "OBJECT:". A value that
// `redactor` hides becomes a wildcard.
void AddSymptoms(const std::vector<RunResult>& results, const Cause& cause,
                 const Environment& redactor, reports::ShardFinding& finding);

config::Match AcceptanceOf(const reports::ShardFinding& finding);

}  // namespace try_

#endif  // TRY_RESULTS_ACCEPTANCE_H_
