// Renders a Result as plain text. The text contains no wall-clock measurements, so equal results
// produce identical bytes.

#ifndef REPORTS_RENDER_TERMINAL_H_
#define REPORTS_RENDER_TERMINAL_H_

#include <string>

#include "reports/result.pb.h"

namespace reports {

// Return the heading and one row of the scenario table, which `gate --verbose` prints.
std::string TerminalHeading();
std::string TerminalLine(const ScenarioReport& scenario);

// Returns the final report of `gate` or `try`: notices, causes, totals and, last, the verdict.
std::string RenderTerminal(const Result& result);

// Returns the indented lines that follow a verdict with CampaignReport.lacks_evidence: the state of
// each resource, and what to do about it.
std::string MissingEvidenceText(const Result& result);

}  // namespace reports

#endif  // REPORTS_RENDER_TERMINAL_H_
