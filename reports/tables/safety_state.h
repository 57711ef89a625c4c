// Renders the table of safety-critical status records in each family's API type, and checks that
// each family's passes wrote all of its own records and none of the other's.
//
// See: docs/gate/safety-state.md.

#ifndef REPORTS_TABLES_SAFETY_STATE_H_
#define REPORTS_TABLES_SAFETY_STATE_H_

#include <string>
#include <vector>

#include "reports/report.pb.h"

namespace reports {

// Returns the table as Markdown.
std::string SafetyStateTable();

struct SafetyStateOptions {
  bool whole = true;  // The report covers all scenarios, so an unwritten record is a problem.
};

// Returns one message per record written by the wrong family and, if `options.whole`, per record
// that its own family never wrote.
std::vector<std::string> SafetyStateProblems(const GateReport& report,
                                             const SafetyStateOptions& options = {});

}  // namespace reports

#endif  // REPORTS_TABLES_SAFETY_STATE_H_
