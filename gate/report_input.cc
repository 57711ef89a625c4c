#include "gate/report_input.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "gate/explore.h"
#include "gate/merge.h"
#include "reports/gate/summarize.h"

namespace gate {
namespace {

namespace fs = std::filesystem;

bool IsWrittenAfter(const fs::directory_entry& entry, fs::file_time_type than) {
  std::error_code error;
  if (!entry.is_regular_file(error)) return static_cast<bool>(error);
  if (absl::EndsWith(entry.path().string(), ".pyc")) return false;
  const fs::file_time_type time = entry.last_write_time(error);
  return error || time > than;
}

// Returns whether the report has exactly the scenarios in scenarios/.
bool HasEveryScenario(const reports::GateReport& report) {
  const absl::StatusOr<std::vector<model::LoadedScenario>> scenarios = ScenariosNamed({});
  return scenarios.ok() && std::equal(scenarios->begin(), scenarios->end(),
                                      report.scenarios().begin(), report.scenarios().end(),
                                      [](const model::LoadedScenario& scenario,
                                         const reports::ScenarioReport& found) {
                                        return scenario.name == found.scenario();
                                      });
}

absl::StatusOr<GateInput> ReadInput(const ReportOptions& options) {
  const std::string& file = options.from;
  GateInput input;
  ASSIGN_OR_RETURN(input.report, ReadCompatibleGateReport(file));
  if (input.report.interrupted()) return base::UsageError(file, ": the gate run was interrupted");
  for (const reports::ScenarioReport& scenario : input.report.scenarios()) {
    if (scenario.error().empty() && scenario.design() != options.explore.design) {
      return base::UsageError(file, ": expected the ", options.explore.design, " design, got \"",
                              scenario.design(), "\"");
    }
  }
  std::error_code error;
  const auto written = fs::last_write_time(file, error);
  if (!error && IsNewerThan(base::Root(), {"lifecycle", "model", "scenarios", "sim"}, written)) {
    const std::string message = file + ": is older than the source files";
    if (options.write) return absl::FailedPreconditionError(message);
    base::Warn(message);
  }
  input.whole = input.report.whole() && HasEveryScenario(input.report);
  return input;
}

absl::StatusOr<GateInput> ExploreInput(const ExploreOptions& options) {
  ExploreRequest request;
  ASSIGN_OR_RETURN(request.scenarios, ScenariosNamed(options.scenarios));
  ASSIGN_OR_RETURN(request.options.design, model::DesignByName(options.design));
  request.parallel = options.parallel;
  request.quiet = options.quiet;
  GateInput input;
  input.whole = options.scenarios.empty() && options.design == reports::kCurrentDesign;
  for (reports::ScenarioReport& scenario : ExploreAll(request)) {
    *input.report.add_scenarios() = std::move(scenario);
  }
  reports::Total(input.report);
  return input;
}

}  // namespace

absl::StatusOr<GateInput> LoadGateInput(const ReportOptions& options) {
  ASSIGN_OR_RETURN(GateInput input,
                   options.from.empty() ? ExploreInput(options.explore) : ReadInput(options));
  for (const reports::ScenarioReport& scenario : input.report.scenarios()) {
    input.complete &= scenario.verdict() != reports::kUndecided && scenario.error().empty();
    input.violated |= scenario.violations_size() > 0;
  }
  if (options.write && !(input.whole && input.complete)) {
    return base::UsageError(
        "--write needs a complete run of all current scenarios; rerun `gate --json`");
  }
  if (!input.complete) base::Warn("a limit was reached, so this report is incomplete");
  if (input.violated) base::Warn("a property is violated; run `stopgap gate` for details");
  return input;
}

bool IsNewerThan(const std::string& root, const std::vector<std::string>& directories,
                 fs::file_time_type than) {
  for (const std::string& directory : directories) {
    std::error_code error;
    const fs::path path = absl::StrCat(root, "/", directory);
    if (!fs::exists(path, error)) continue;
    fs::recursive_directory_iterator at(path, error);
    for (; !error && at != fs::recursive_directory_iterator(); at.increment(error)) {
      if (IsWrittenAfter(*at, than)) return true;
    }
    if (error) return true;
  }
  return false;
}

}  // namespace gate
