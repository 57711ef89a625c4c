// Renders a Result in the formats that CI systems display. For the gate, they show the text of
// gate_text.h. For `try`, each includes the causes, the masked fields and the notes.

#ifndef REPORTS_RENDER_CI_H_
#define REPORTS_RENDER_CI_H_

#include <string>

#include "reports/result.pb.h"

namespace reports {

// Returns JUnit XML with one test case per check. Notices go to the first suite's <system-out>.
std::string RenderJunit(const Result& result);

// Returns a SARIF 2.1.0 log with one result per cause, located at the most relevant source line
// and with the trace as a code flow. Notices become tool execution notifications.
std::string RenderSarif(const Result& result);

// Returns Markdown for a job summary or pull request: the terminal's text in a block of code.
std::string RenderMarkdown(const Result& result);

// Returns GitHub Actions workflow commands (::error, ::notice) to print on standard output.
std::string RenderGitHubAnnotations(const Result& result);

}  // namespace reports

#endif  // REPORTS_RENDER_CI_H_
