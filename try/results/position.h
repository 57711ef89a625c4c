// Places the runs of a campaign in the matrix of writes by faults.

#ifndef CLI_TRY_POSITION_H_
#define CLI_TRY_POSITION_H_

#include "live/campaign.h"
#include "reports/result.pb.h"

namespace cli {

// Sets `check.write` and `check.fault` for the run `request` after `before`. The row is that of the
// first fault. Both stay empty for the reference run.
void SetPosition(live::Campaign& campaign, const live::History& before,
                 const live::RunRequest& request, reports::Check& check);

}  // namespace cli

#endif  // CLI_TRY_POSITION_H_
