// Compares the gate reports of two revisions for a pull request: new and fixed violations, and
// windows in which the next pass reaches a different verdict.

#ifndef REPORTS_TABLES_REVISIONS_H_
#define REPORTS_TABLES_REVISIONS_H_

#include <string>

#include "reports/report.pb.h"

namespace reports {

struct Revisions {
  std::string text;         // Markdown.
  bool is_worse = false;    // There is a new failure, or a new unknown or partial outcome.
  bool is_changed = false;  // `text` lists at least one change.
};

// Returns the changes from `old` to `now`. Both must have their causes gathered.
Revisions CompareRevisions(const GateReport& old, const GateReport& now);

}  // namespace reports

#endif  // REPORTS_TABLES_REVISIONS_H_
