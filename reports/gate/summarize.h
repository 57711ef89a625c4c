// Converts the model checker's results to report messages and totals them.

#ifndef REPORTS_GATE_SUMMARIZE_H_
#define REPORTS_GATE_SUMMARIZE_H_

#include <string>
#include <vector>

#include "model/search/explore.h"
#include "reports/report.pb.h"
#include "reports/result.h"

namespace reports {

// Returns the report for one explored scenario, including its verdict.
ScenarioReport Summarize(const model::CheckResult& result);

// Sums the property counts of all scenarios into `report.properties`, and lists properties whose
// premise was never true in `report.vacuous`.
void Total(GateReport& report);

// Returns whether every scenario lists exactly this build's properties, in order.
bool HasThisBuildsProperties(const GateReport& report);

// Returns "any number of faults", "up to 2 faults + 1 crash", or the limit that ended the search.
std::string CoverageText(const model::CheckResult& result);

// ScenarioReport.covers at the state limit, which unlike time and memory limits is deterministic.
inline constexpr char kStateLimitReached[] = "state limit reached";

// ScenarioReport.covers at the time limit.
inline constexpr char kTimedOut[] = "timed out";

// ScenarioReport.design when no steps are exchanged.
inline constexpr char kCurrentDesign[] = "current";

// Returns whether the scenario could not be run or reached a limit. With --exhaustive, the limits
// of states and memory do not count, but the time limit does.
bool IsIncomplete(const ScenarioReport& scenario, const GateReport& report);

// Returns the names of the assumptions without which `property` is known to fail, in their order.
std::vector<std::string> AssumptionsOf(model::Property property);

// Returns one report for each changed convention.
google::protobuf::RepeatedPtrField<ChangeReport> ChangesOf(const model::Deviations& deviations);

}  // namespace reports

#endif  // REPORTS_GATE_SUMMARIZE_H_
