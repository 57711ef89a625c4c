#include "gate/report.h"

#include <cstdio>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "gate/documents.h"
#include "gate/order.h"
#include "gate/report_input.h"
#include "reports/gate/summarize.h"
#include "reports/render/json.h"
#include "reports/render/outputs.h"
#include "reports/tables/coverage.h"
#include "reports/tables/definitions.h"
#include "reports/tables/promises.h"
#include "reports/tables/properties.h"
#include "reports/tables/safety_state.h"

namespace gate {
namespace {

// Prints `text`, or with --write saves it as `file`.
absl::Status PrintOrWrite(const ReportOptions& options, const std::string& file,
                          const std::string& text) {
  if (options.write) return base::WriteFile(file, text);
  std::fputs(text.c_str(), stdout);
  return absl::OkStatus();
}

// Prints each problem after `tag`, and returns whether there were any.
bool PrintProblems(const char* tag, const std::vector<std::string>& problems) {
  if (!problems.empty()) std::fputs("\n", stdout);
  for (const std::string& problem : problems) std::printf("%s: %s\n", tag, problem.c_str());
  return !problems.empty();
}

int ExitCodeFor(const GateInput& input, bool failed) {
  if (failed) return base::kExitFailed;
  return input.complete ? base::kExitOk : base::kExitIncomplete;
}

absl::StatusOr<int> ReportCoverage(const ReportOptions& options) {
  reports::OutputFiles files;
  files.json = options.json;
  RETURN_IF_ERROR(reports::CheckOutputs(files, {options.from}));
  ASSIGN_OR_RETURN(const GateInput input, LoadGateInput(options));
  reports::CoverageReport coverage = reports::CoverageOf(input.report);
  if (!input.whole) coverage.clear_problems();  // A subset need not reach everything.
  std::printf("%s\n%s", reports::PropertiesText(input.report).c_str(),
              reports::CoverageText(coverage).c_str());
  if (!options.json.empty())
    RETURN_IF_ERROR(base::WriteFile(options.json, reports::ToJson(coverage)));
  return ExitCodeFor(input, coverage.problems_size() > 0 || input.violated);
}

absl::StatusOr<int> ReportSafetyState(const ReportOptions& options) {
  ASSIGN_OR_RETURN(const GateInput input, LoadGateInput(options));
  RETURN_IF_ERROR(
      PrintOrWrite(options, DocPath("gate/safety-state.md"), reports::SafetyStateTable()));
  const auto problems = reports::SafetyStateProblems(input.report, {.whole = input.whole});
  return ExitCodeFor(input, PrintProblems("RECORD", problems));
}

absl::StatusOr<int> ReportPromises(const ReportOptions& options) {
  ASSIGN_OR_RETURN(const GateInput input, LoadGateInput(options));
  const reports::PromisesReport promises = reports::PromisesOf(input.report, SourceOf);
  std::fputs(promises.table.c_str(), stdout);
  const bool unproved = input.whole && PrintProblems("UNPROVED", promises.problems);
  return ExitCodeFor(input, unproved || input.violated);
}

absl::StatusOr<int> ReportOrder(const ReportOptions& options) {
  ASSIGN_OR_RETURN(const GateInput input, LoadGateInput(options));
  RETURN_IF_ERROR(PrintOrWrite(options, OrderPath(), OrderText(input.report)));
  return ExitCodeFor(input, input.violated);
}

}  // namespace

absl::StatusOr<int> RunReport(const ReportOptions& options) {
  switch (options.kind) {
    case ReportOptions::Kind::kCoverage:
      return ReportCoverage(options);
    case ReportOptions::Kind::kSafetyState:
      return ReportSafetyState(options);
    case ReportOptions::Kind::kOrder:
      return ReportOrder(options);
    case ReportOptions::Kind::kPromises:
      break;
  }
  return ReportPromises(options);
}

absl::StatusOr<int> RunReference(const ReferenceOptions& options) {
  if (options.write) {
    for (const auto& [name, text] : reports::ReferencePages()) {
      RETURN_IF_ERROR(base::WriteFile(DocPath(name), text));
    }
  }
  return PrintProblems("STALE", StaleReferencePages()) ? base::kExitStale : base::kExitOk;
}

}  // namespace gate
