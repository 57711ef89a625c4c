// Renders the result of `gate` as plain text. The text contains no wall-clock measurements, so
// equal results produce identical bytes. The formats of ci.h show the same text.
//
// See: docs/gate/reference.md#reading-the-verdict.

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

// Returns a violation with its short trace and its terms, on about one screen.
std::string StoryText(const CauseReport& cause);

// Returns the verdict, the guarantees and the extent of the search, in about 15 lines if the
// current design passes.
std::string VerdictText(const Result& result, GateTextOptions options = {});

// Returns the whole report: the story of the gravest violation, the other findings and the verdict.
std::string GateText(const Result& result, GateTextOptions options = {});

// Returns a line for each thing that the search has left out, for --verbose, JSON and HTML.
std::vector<std::string> NotesOnLimits(const GateReport& report);

// Returns the lines of one changed convention.
std::string ChangeText(const ChangeReport& change);

}  // namespace reports

#endif  // REPORTS_RENDER_GATE_TEXT_H_
