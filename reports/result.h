// What a run came to, in the forms that other programs read.
//
// Each is made from one value, so that a CI system, a page and the terminal cannot say different
// things. All are whole also when the run was stopped: they name what is missing.

#ifndef REPORTS_RESULT_H_
#define REPORTS_RESULT_H_

#include <string>

#include "reports/result.pb.h"
#include "reports/report.pb.h"

namespace reports {

// Returns what a gate came to. Its causes have been gathered and its verdict is known.
Outcome OutcomeOf(const GateReport& report);

// JUnit's XML: a test case for each scenario, and for each thing that the gate asks of all.
std::string JunitOf(const Outcome& outcome);

// A SARIF 2.1.0 log: a result for each cause, at the line to look at, with the run as a code flow.
std::string SarifOf(const Outcome& outcome);

// Markdown for the page of a run or of a pull request: the verdict, then each cause, with its run
// folded away.
std::string SummaryOf(const Outcome& outcome);

// Commands that GitHub's runner turns into annotations of the changed lines.
std::string GitHubAnnotations(const Outcome& outcome);

// The line to look at first: where the last good build goes another way, or what broke it. Without
// a source: nobody knows.
PlaceReport FirstPlaceOf(const CauseReport& cause);

}  // namespace reports

#endif  // REPORTS_RESULT_H_
