#include "gate/report_input.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "gate/explore.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"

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

absl::StatusOr<GateInput> ReadInput(const ReportOptions& options) {
  const std::string& file = options.from;
  GateInput input;
  ASSIGN_OR_RETURN(reports::Result result, reports::ReadResult(file));
  input.report = std::move(*result.mutable_gate());
  input.report.mutable_causes()->Swap(result.mutable_causes());
  if (input.report.scenarios().empty())
    return base::UsageError(file,
                            ": expected the output of `gate --json`, but it has no scenarios");
  if (!reports::HasThisBuildsProperties(input.report))
    return base::UsageError(file, ": was written by a build that checks different properties");
  if (input.report.quick())
    return base::UsageError(file,
                            ": is the result of --quick, and a report needs a complete search");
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
  input.whole = input.report.whole() && CheckHasEveryScenario(input.report).ok();
  return input;
}

absl::StatusOr<GateInput> ExploreInput(const ExploreOptions& options) {
  ExploreRequest request;
  ASSIGN_OR_RETURN(request.scenarios, ScenariosNamed(options.scenarios));
  ASSIGN_OR_RETURN(request.options.design, model::DesignByName(options.design));
  request.options.follow_replanning = true;
  request.options.compare_ends = !options.scenarios.empty();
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

absl::Status CheckHasEveryScenario(const reports::GateReport& report) {
  ASSIGN_OR_RETURN(const std::vector<model::LoadedScenario> scenarios, ScenariosNamed({}));
  std::set<std::string> names;
  for (const reports::ScenarioReport& found : report.scenarios()) names.insert(found.scenario());
  for (const model::LoadedScenario& scenario : scenarios) {
    if (names.erase(scenario.name) == 0)
      return base::UsageError("there is no result for the scenario ", scenario.name);
  }
  if (!names.empty()) return base::UsageError(*names.begin(), " is not in scenarios/");
  return absl::OkStatus();
}

absl::StatusOr<GateInput> LoadGateInput(const ReportOptions& options) {
  ASSIGN_OR_RETURN(GateInput input,
                   options.from.empty() ? ExploreInput(options.explore) : ReadInput(options));
  for (const reports::ScenarioReport& scenario : input.report.scenarios()) {
    input.complete &= scenario.verdict() != reports::kUndecided && scenario.error().empty();
    input.violated |= scenario.violations_size() > 0;
  }
  input.complete &= reports::CountRegressions(input.report, reports::kUndecided) == 0;
  input.violated |= reports::CountRegressions(input.report, reports::kViolated) > 0;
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
