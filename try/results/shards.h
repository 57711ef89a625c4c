// Shards of a project with several workloads. Each workload is divided and merged on its own.
//
// A shard's --json file is {"workloads": {NAME: RESULT, ...}}. RESULT is what a shard of only that
// workload would write, or a string that says why the workload was not tested.

#ifndef CLI_PROJECT_SHARDS_H_
#define CLI_PROJECT_SHARDS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/common/options.h"
#include "cli/project/summary.h"

namespace cli {

// Returns the file in `directory` to which a shard of one workload is to write its JSON.
std::string WorkloadShardFile(const std::string& directory, const std::string& workload);

// Returns the text of a shard's file, made of the workloads' files in `directory`.
std::string JoinWorkloadShards(const std::string& directory,
                               const std::vector<WorkloadResult>& workloads);

// Returns whether `file` has the format above.
bool IsProjectShard(const std::string& file);

// Like RunTryMerge, for such files. Errors: also InvalidArgument if the files differ in their
// workloads, or if one lacks the result of a workload.
absl::StatusOr<int> RunProjectMerge(const MergeOptions& options);

}  // namespace cli

#endif  // CLI_PROJECT_SHARDS_H_
