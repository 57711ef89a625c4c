// Merges the results of the shards of `gate` or `try`.
//
// The merge checks that the shards divide one run, and adds up their parts. The command that they
// came from then draws the conclusion, as it does without shards.

#ifndef REPORTS_MERGE_H_
#define REPORTS_MERGE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/result.pb.h"

namespace reports {

// The name of a check, and a line of Result.incomplete, that the merge removes.
inline constexpr char kOnlyAShard[] = "this is only one shard; pass all shards to `stopgap merge`";

// Parses the K/N of --shard. The executable's digest is the first input. Errors: InvalidArgument
// unless 1 <= K <= N <= 1000.
absl::StatusOr<Shard> NewShard(const std::string& text);

// Records something on which all shards must agree. `name` completes "differs in its ...".
void AddInput(const std::string& name, const std::string& value, Shard& shard);

// The --json output of a shard, and the name of its file for error messages.
struct ShardFile {
  std::string name;
  Result result;
};

// Returns the sum of `shards`, which must not be empty, without a verdict. The same finding may
// appear once for each shard. Each of Result.workloads is merged in the same way. Errors:
// InvalidArgument if a shard or one of its scenarios is missing, or if a shard is duplicated, was
// interrupted or differs from the others in an input.
absl::StatusOr<Result> MergeShards(std::vector<ShardFile> shards);

// Reads and merges files. Errors: also those of ReadResult.
absl::StatusOr<Result> MergeFiles(const std::vector<std::string>& files);

// Adds up the figures and the rules that occur several times in `result`.
void AddUp(Result& result);

}  // namespace reports

#endif  // REPORTS_MERGE_H_
