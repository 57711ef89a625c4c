// Renders a Result as plain text. The text contains no wall-clock measurements, so equal results
// produce identical bytes.

#ifndef REPORTS_RENDER_TERMINAL_H_
#define REPORTS_RENDER_TERMINAL_H_

#include <string>
#include <vector>

#include "reports/render/details.h"
#include "reports/result.pb.h"

namespace reports {

// Returns an empty line, a cause's title preceded by `tag`, and `details` in two columns.
std::string CauseText(const std::string& tag, const CauseReport& cause,
                      const std::vector<Detail>& details);

// Returns the final report of `try`: notices, causes and, last, the verdict.
std::string RenderTerminal(const Result& result);

// Returns the indented lines that follow a verdict with CampaignReport.lacks_evidence: the state of
// each resource, and what to do about it.
std::string MissingEvidenceText(const Result& result);

}  // namespace reports

#endif  // REPORTS_RENDER_TERMINAL_H_
