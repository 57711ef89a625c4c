// Combines the results of a project's workloads.

#ifndef TRY_RESULTS_SUMMARY_H_
#define TRY_RESULTS_SUMMARY_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"

namespace try_ {

struct WorkloadResult {
  std::string name;
  int exit_code = 0;
  reports::Result result = {};  // Has only a headline if the workload could not be tested.
};

// Returns the exit code that matters most: a bug, then invalid input, then an incomplete search.
int CombinedExitCode(const std::vector<WorkloadResult>& workloads);

// Returns one result, in which each finding and line names its workload.
reports::Result CombineWorkloads(const std::vector<WorkloadResult>& workloads);

// Adds the numbers of present and gone entries of `result.known` to its headline.
void CountKnownInHeadline(reports::Result& result);

// Returns the line that precedes a workload's report.
std::string WorkloadHeading(const std::string& name, bool is_first);

// Returns a line for each workload and each known finding, and the verdict of `combined`.
std::string SummaryText(const std::vector<WorkloadResult>& workloads,
                        const reports::Result& combined);

}  // namespace try_

#endif  // TRY_RESULTS_SUMMARY_H_
