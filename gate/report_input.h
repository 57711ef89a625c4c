// Obtains the gate results that the `report` commands are generated from.

#ifndef GATE_REPORT_INPUT_H_
#define GATE_REPORT_INPUT_H_

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "gate/options.h"
#include "reports/report.pb.h"

namespace gate {

struct GateInput {
  reports::GateReport report;  // Includes the property totals.
  bool whole = true;           // It covers every scenario.
  bool complete = true;        // No scenario reached a limit or failed to run.
  bool violated = false;       // A property was violated.
};

// Reads `options.from` if set, and otherwise explores the selected scenarios. Warns if the results
// are incomplete or older than the sources; with `options.write`, those cases and a subset of the
// scenarios are errors. Also returns an error for an invalid file or scenario.
absl::StatusOr<GateInput> LoadGateInput(const ReportOptions& options);

// Returns whether any file in the given subdirectories of `root` was modified after `than`. Missing
// directories are ignored; unreadable entries count as modified.
bool IsNewerThan(const std::string& root, const std::vector<std::string>& directories,
                 std::filesystem::file_time_type than);

// Returns InvalidArgument unless `report` has exactly the scenarios in scenarios/.
absl::Status CheckHasEveryScenario(const reports::GateReport& report);

}  // namespace gate

#endif  // GATE_REPORT_INPUT_H_
