// What `stopgap try` found, as the outcome that CI systems and the page read.

#ifndef CLI_TRY_RESULT_H_
#define CLI_TRY_RESULT_H_

#include <string>
#include <vector>

#include "live/campaign.h"
#include "reports/result.pb.h"

namespace cli {

// `schedules` has the file of each cause, in their order; empty where there is none. `place` is
// what to show a fault beside, since nobody knows the controller's source: a file of the caller's.
reports::Outcome OutcomeOfTry(live::Campaign& campaign, const std::vector<std::string>& schedules,
                              const std::string& position);

}  // namespace cli

#endif  // CLI_TRY_RESULT_H_
