// Derives the rules that accept a finding as a known bug.
// See: docs/try/project.md#known-bugs

#ifndef TRY_RESULTS_ACCEPTANCE_H_
#define TRY_RESULTS_ACCEPTANCE_H_

#include <vector>

#include "reports/report.pb.h"
#include "try/config/campaign.pb.h"
#include "try/search/cause.h"

namespace try_ {

// Adds each difference of the cause's histories with its faults. `results` are those of the search.
void AddSymptoms(const std::vector<RunResult>& results, const Cause& cause,
                 reports::ShardFinding& finding);

// Returns matches that cover the finding's symptoms. They do not depend on the order of these.
std::vector<config::Match> MatchesFor(const reports::ShardFinding& finding);

}  // namespace try_

#endif  // TRY_RESULTS_ACCEPTANCE_H_
