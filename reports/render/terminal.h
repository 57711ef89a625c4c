// The gate's report on a terminal: a line a scenario, what is wrong, a summary. The same bytes for
// the same report; nothing measured in real time is in it.

#ifndef REPORTS_RENDER_TERMINAL_H_
#define REPORTS_RENDER_TERMINAL_H_

#include <google/protobuf/message.h>

#include <string>

#include "absl/status/statusor.h"
#include "reports/report.pb.h"

namespace reports {

std::string TerminalHeading();
std::string TerminalLine(const ScenarioReport& scenario);
// What a scenario was to reach and did not, a line each.
std::string TerminalUnreached(const ScenarioReport& scenario);
// One cause: what must hold and does not, where, and the shortest run. `program` is how it was
// called.
std::string TerminalCause(const CauseReport& cause, const std::string& program);
// The first causes, each with its run; empty when nothing is wrong.
std::string TerminalCauses(const GateReport& report, const std::string& program);
// The figures, then a list of all causes that fits a screen, and the verdict.
std::string TerminalSummary(const GateReport& report);

// "creates the Job: lifecycle/dispatch/driver.cc:152, CreateJob".
std::string PlaceText(const PlaceReport& place);
// "no fault", "2 faults".
std::string NumberOfFaults(uint32_t faults);
// "3 scenarios: schema-always, ...".
std::string SeenIn(const CauseReport& cause);

// A report as JSON, indented.
std::string ToJson(const google::protobuf::Message& report);

// The version of the reports in JSON. It changes whenever a field does that others may read.
inline constexpr uint32_t kReportVersion = 2;

// Returns the report that ToJson wrote. Errors: InvalidArgument, what is wrong with the text, in
// one line; of another version, which one.
absl::StatusOr<GateReport> GateReportOf(const std::string& json);
absl::StatusOr<ReplayReport> ReplayReportOf(const std::string& json);

}  // namespace reports

#endif  // REPORTS_RENDER_TERMINAL_H_
