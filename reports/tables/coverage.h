// Computes which lifecycle rules and durable writes each family reached during a gate run. Every
// rule and write must be reached unless it is exempted with a reason.
//
// See: docs/internals/decisions.md#coverage-exemptions.

#ifndef REPORTS_TABLES_COVERAGE_H_
#define REPORTS_TABLES_COVERAGE_H_

#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "reports/report.pb.h"

namespace reports {

// The section of docs/internals/decisions.md that holds the exemptions.
inline constexpr char kExemptionsHeading[] = "## Coverage exemptions";

// Maps (rule or write name, "schema" or "migration") to the reason for its exemption.
using Exemptions = std::map<std::pair<std::string, std::string>, std::string>;

// Parses the Markdown table under kExemptionsHeading in `decisions`. Its columns are name, family
// (schema, migration or both) and reason. Returns an empty map if the section is absent, and
// InvalidArgument for a malformed or duplicate row or a name that the family does not have.
absl::StatusOr<Exemptions> ParseExemptions(absl::string_view decisions);

// Sums coverage over the scenarios in `report` and lists the gaps in `problems`. A rule counts as
// reached if any sub-rule is. A write also needs a stop before it and a stop after it.
CoverageReport CoverageOf(const GateReport& report, const Exemptions& exemptions);

// Formats coverage for a terminal: one line per write and rule, then the problems and a summary.
std::string CoverageText(const CoverageReport& coverage);
}  // namespace reports

#endif  // REPORTS_TABLES_COVERAGE_H_
