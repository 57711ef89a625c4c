// Converts the findings of a `try` campaign to the reports::Result that all renderers read.

#ifndef CLI_TRY_RESULT_H_
#define CLI_TRY_RESULT_H_

#include <string>
#include <vector>

#include "cli/try/environment.h"
#include "live/campaign.h"
#include "reports/result.pb.h"

namespace cli {

// These start a line of Result.incomplete, and one of CauseReport.other_triggers.
inline constexpr char kFlakyPrefix[] = "an error did not reproduce: ";
inline constexpr char kCombinedPrefix[] = "several faults are combined";

// Returns the result of a campaign that has begun or is inconclusive. `schedules` has the saved
// file of each of `campaign.causes()`, or is empty. `input_file` is the file that CI systems should
// annotate. For `redactor`, see AddEvidence.
reports::Result CampaignResult(live::Campaign& campaign,
                               const std::vector<std::string>& schedules = {},
                               const std::string& input_file = "",
                               const Environment& redactor = Environment({}));

// Adds the verdict's limits to the headline, because many users read only that line.
void QualifyHeadline(reports::Result& result);

// Returns a one-line title, such as "Extra Job default/backup-*".
std::string TitleOf(const live::Cause& cause);

// Returns the Markdown for --table: each write of the reference run and the bugs that a crash after
// it exposes. Writes that change nothing are omitted.
std::string WriteTable(live::Campaign& campaign);

}  // namespace cli

#endif  // CLI_TRY_RESULT_H_
