// Renders the result of `gate` as plain text. The text contains no wall-clock measurements, so
// equal results produce identical bytes.
//
// See: docs/gate/guide.md#reading-the-verdict.

#ifndef REPORTS_RENDER_GATE_TEXT_H_
#define REPORTS_RENDER_GATE_TEXT_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"

namespace reports {

// Return the heading and one row of the scenario table, which `gate --verbose` prints.
std::string ScenarioHeading();
std::string ScenarioLine(const ScenarioReport& scenario);

struct GateTextOptions {
  // Show every violation's trace, shorten no list, and add the details of the search.
  bool verbose = false;
};

// Returns one line for each guarantee about which the search says something. With `verbose`, the
// assumptions that it depends on follow each.
std::string GuaranteesText(const GateReport& report, GateTextOptions options);

// Returns the verdict, the guarantees and the extent of the search, in about 15 lines if the
// current design passes. The gravest violation and its trace precede them.
std::string GateText(const Result& result, GateTextOptions options = {});

// Returns a line for each thing that the search has left out, for --verbose, JSON and HTML.
std::vector<std::string> NotesOnLimits(const GateReport& report);

// Returns the lines of one changed convention.
std::string ChangeText(const ChangeReport& change);

}  // namespace reports

#endif  // REPORTS_RENDER_GATE_TEXT_H_
