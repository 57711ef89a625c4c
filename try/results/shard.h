// The result of `try --shard`, which has all that cli/try/merge.h needs.

#ifndef CLI_TRY_SHARD_H_
#define CLI_TRY_SHARD_H_

#include "absl/status/status.h"
#include "cli/common/options.h"
#include "cli/try/environment.h"
#include "live/campaign.h"
#include "reports/result.pb.h"

namespace cli {

// The name of the check that keeps a shard's own reports from passing.
inline constexpr char kOtherShardsCheck[] = "the other shards";

// Applies --shard, and starts the time of --time-budget. Returns InvalidArgument if --shard is
// malformed or lacks --json.
absl::Status SetShardAndBudget(const TryOptions& options, live::CampaignOptions& campaign);

// Fills `report.shard` for a cause of the campaign.
void AddRoots(const live::Campaign& campaign, const live::Cause& cause,
              reports::CauseReport& report);

// Turns the result of a campaign into that of the shard `options.shard`, which never has the
// verdict "passed". Does nothing without that option.
void MarkShard(const TryOptions& options, const Environment& environment,
               const live::Campaign& campaign, reports::Result& result);

}  // namespace cli

#endif  // CLI_TRY_SHARD_H_
