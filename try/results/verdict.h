// Draws the conclusion of `try` from the result of a search, of merged shards or of several
// workloads. A result without a verdict is that of a workload with invalid input, and its headline
// is the error.

#ifndef TRY_RESULTS_VERDICT_H_
#define TRY_RESULTS_VERDICT_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"

namespace try_ {

// The limit of a campaign with --swarm. Each of its results stands for one walk.
inline constexpr char kOnlyWalks[] = "only random walks";

// Returns the number of runs in which a fault has fired.
uint64_t RunsIn(const reports::Result& result);

// Counts only the runs of the plan, without the further faults that follow them.
uint64_t PlannedRunsDoneIn(const reports::Result& result);

// Fails the checks that show a bug, and sets the verdict and the headline. The headline includes
// the verdict's limits, because many users read only that line. Call it once.
void Conclude(reports::Result& result);

// Returns one concluded result for several, in which each line names its workload, and each cause
// is one finding. `unused` lists further rules, which never matched.
reports::Result CombineWorkloads(const std::vector<reports::Result>& workloads,
                                 const std::vector<reports::RuleUse>& unused = {});

// Returns the exit code that matters most: a bug, then invalid input, then a changed table,
// then an incomplete search.
int ExitCodeOf(const std::vector<reports::Result>& workloads);

}  // namespace try_

#endif  // TRY_RESULTS_VERDICT_H_
