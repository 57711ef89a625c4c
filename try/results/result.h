// Converts the findings of a `try` campaign to the reports::Result that all renderers read.

#ifndef TRY_RESULTS_RESULT_H_
#define TRY_RESULTS_RESULT_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"
#include "try/results/environment.h"
#include "try/search/search.h"

namespace try_ {

// These start a line of Result.incomplete, and one of CauseReport.other_triggers.
inline constexpr char kFlakyPrefix[] = "an error did not reproduce: ";
inline constexpr char kCombinedPrefix[] = "several faults are combined";

// Returns the result of a campaign that has begun or is inconclusive. `schedules` has the saved
// file of each of `campaign.causes()`, or is empty. `input_file` is the file that CI systems should
// annotate. For `redactor`, see AddEvidence.
reports::Result CampaignResult(Search& campaign, const std::vector<std::string>& schedules = {},
                               const std::string& input_file = "",
                               const Environment& redactor = Environment({}));

// Adds the verdict's limits to the headline, because many users read only that line.
void QualifyHeadline(reports::Result& result);

// Returns a one-line title, such as "Extra Job default/backup-*".
std::string TitleOf(const Cause& cause);

// Returns the Markdown for --table: each write of the reference run and the bugs that a crash after
// it exposes. Writes that change nothing are omitted.
std::string WriteTable(Search& campaign);

}  // namespace try_

#endif  // TRY_RESULTS_RESULT_H_
