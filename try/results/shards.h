// Shards of a project with several workloads. Each workload is divided and merged on its own.
//
// A shard's --json file is {"workloads": {NAME: RESULT, ...}}. RESULT is what a shard of only that
// workload would write, or a string that says why the workload was not tested.

#ifndef TRY_RESULTS_SHARDS_H_
#define TRY_RESULTS_SHARDS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/options.h"
#include "try/results/summary.h"

namespace try_ {

// Returns the file in `directory` to which a shard of one workload is to write its JSON.
std::string WorkloadShardFile(const std::string& directory, const std::string& workload);

// Returns the text of a shard's file, made of the workloads' files in `directory`.
std::string JoinWorkloadShards(const std::string& directory,
                               const std::vector<WorkloadResult>& workloads);

// Returns whether `file` has the format above.
bool IsProjectShard(const std::string& file);

// Like RunTryMerge, for such files. Errors: also InvalidArgument if the files differ in their
// workloads, or if one lacks the result of a workload.
absl::StatusOr<int> RunProjectMerge(const reports::MergeOptions& options);

}  // namespace try_

#endif  // TRY_RESULTS_SHARDS_H_
