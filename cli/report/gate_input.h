// What the commands share that explore scenarios and print what was seen: their options, the
// exploration, and the checked-in file that a table is compared with.

#ifndef CLI_REPORT_GATE_INPUT_H_
#define CLI_REPORT_GATE_INPUT_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/arguments.h"
#include "reports/tables/coverage.h"
#include "reports/result.pb.h"
#include "reports/tables/published.pb.h"
#include "reports/report.pb.h"

namespace cli {

// --scenario, --from, --jobs, --quiet and --help, and whatever a command adds.
OptionNames ObservingOptions(const std::vector<std::string>& with_value = {},
                             const std::vector<std::string>& without_value = {});
inline constexpr char kObservingUsage[] =
    "  --scenario GLOB  only scenarios whose names match (* and ?); may be given again\n"
    "  --from FILE      explore nothing: what stopgap gate --json FILE found\n"
    "  --jobs N         explore so many scenarios at once (default: 2)\n"
    "  --quiet          no progress on standard error\n";

// Returns how many scenarios to explore at once. Errors: InvalidArgument, one line.
absl::StatusOr<int> AtOnce(const Arguments& arguments);

struct Observed {
  reports::GateReport report;  // Totals included.
  bool whole = true;           // Every scenario was explored.
  bool complete = true;        // None was cut short by a limit, or could not be run.
  bool broken = false;         // A property broke in one.
};

// Explores the scenarios that the arguments name, or reads what a gate found with them. Errors:
// InvalidArgument or NotFound, one line.
absl::StatusOr<Observed> Observe(const Arguments& arguments);

// Reads the exemptions of docs/internals/decisions.md. Errors: NotFound, or as
// reports::ParseExemptions.
absl::StatusOr<reports::Exemptions> ReadExemptions();

// Returns the text of a file of the tree, by its path from the root; empty when there is none.
std::string SourceOf(const std::string& file);

// Returns the first sentence under each heading of docs/ that names a rule, a write or a property.
std::map<std::string, std::string> Definitions();

// Adds them to what a page shows.
void AddDefinitions(reports::Outcome& outcome);

// Returns how `text` differs from the file docs/NAME, in one line with the command that renews it;
// empty when it does not.
std::string DriftFrom(const std::string& name, const std::string& text, const std::string& command);

// Reads docs/gate/durable-writes.textproto. Errors: NotFound or InvalidArgument, one line.
absl::StatusOr<reports::WritesPage> ReadWritesPage();

// Which sentences about durable writes do not hold; or that the page is not what they make, figures
// apart. Empty when all is as it was seen.
std::vector<std::string> StaleWritesPage(const reports::GateReport& report);

// Prints `text`, or writes it to docs/NAME where the arguments say --write. Returns whether that
// went well; says what did not.
bool PrintOrWrite(const Arguments& arguments, const std::string& name, const std::string& text);

}  // namespace cli

#endif  // CLI_REPORT_GATE_INPUT_H_
