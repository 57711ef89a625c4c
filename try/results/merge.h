// `stopgap merge` for the shards of `try`.

#ifndef TRY_RESULTS_MERGE_H_
#define TRY_RESULTS_MERGE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/result.pb.h"
#include "try/options.h"

namespace try_ {

// The --json output of a shard, and the name of its file for error messages.
struct ShardFile {
  std::string name;
  reports::Result result;
};

// Returns the result of the whole campaign. Its findings have their `schedule` and `files`, but no
// paths. `shards` must not be empty. Returns InvalidArgument if a shard is missing, duplicated or
// interrupted, or differs from the others in its inputs.
absl::StatusOr<reports::Result> MergeShards(std::vector<ShardFile> shards);

// Saves the schedules and logs of a merged result under `schedule_dir`, prints its report, and
// returns the exit code of `try`.
int ReportMerged(const std::string& schedule_dir, reports::Result& merged);

// Returns whether `file` is the JSON output of `try`.
bool IsTryResult(const std::string& file);

// Merges the files, saves the schedules, prints and writes the reports, and returns the exit code
// of `try`. Errors: those of MergeShards; unusable paths.
absl::StatusOr<int> RunTryMerge(const reports::MergeOptions& options);

}  // namespace try_

#endif  // TRY_RESULTS_MERGE_H_
