// What changed between two revisions, as one wants to know it of a pull request: which windows were
// opened, which were closed, and which are read otherwise.

#ifndef REPORTS_TABLES_REVISIONS_H_
#define REPORTS_TABLES_REVISIONS_H_

#include <string>

#include "reports/report.pb.h"

namespace reports {

struct Revisions {
  std::string text;         // Markdown.
  bool is_worse = false;    // A window was opened, or one newly ends in an unknown outcome.
  bool is_changed = false;  // There is anything to tell.
};

// Compares what two whole gates found.
Revisions CompareRevisions(const GateReport& old, const GateReport& now);

}  // namespace reports

#endif  // REPORTS_TABLES_REVISIONS_H_
