// Computes which lifecycle rules and durable writes each family reached during a gate run. Every
// rule and write must be reached unless its declaration exempts it (model/catalog/rules.h).

#ifndef REPORTS_TABLES_COVERAGE_H_
#define REPORTS_TABLES_COVERAGE_H_

#include <string>

#include "reports/report.pb.h"

namespace reports {

// Sums coverage over the scenarios in `report` and lists the gaps in `problems`. A rule counts as
// reached if any sub-rule is. A write also needs a stop before it and a stop after it.
CoverageReport CoverageOf(const GateReport& report);

// Formats coverage for a terminal: one line per write and rule, then a summary.
std::string CoverageText(const CoverageReport& coverage);
}  // namespace reports

#endif  // REPORTS_TABLES_COVERAGE_H_
