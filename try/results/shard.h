// The result of `try --shard`, which has all that try/results/merge.h needs.

#ifndef TRY_RESULTS_SHARD_H_
#define TRY_RESULTS_SHARD_H_

#include "absl/status/status.h"
#include "reports/result.pb.h"
#include "try/options.h"
#include "try/results/environment.h"
#include "try/search/search.h"

namespace try_ {

// The name of the check that keeps a shard's own reports from passing.
inline constexpr char kOtherShardsCheck[] = "the other shards";

// Applies --shard, and starts the time of --time-budget. Returns InvalidArgument if --shard is
// malformed or lacks --json.
absl::Status SetShardAndBudget(const TryOptions& options, SearchOptions& campaign);

// Fills `report.shard` for a cause of the campaign.
void AddRoots(const Search& campaign, const Cause& cause, reports::CauseReport& report);

// Turns the result of a campaign into that of the shard `options.shard`, which never has the
// verdict "passed". Does nothing without that option.
void MarkShard(const TryOptions& options, const Environment& environment, const Search& campaign,
               reports::Result& result);

}  // namespace try_

#endif  // TRY_RESULTS_SHARD_H_
