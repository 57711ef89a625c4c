// Regression schedules: traces of fixed bugs, stored in scenarios/regressions/. The gate replays
// each one, even if it exceeds its scenario's fault bound.

#ifndef GATE_REGRESSIONS_H_
#define GATE_REGRESSIONS_H_

#include <string>

#include "absl/status/status.h"
#include "model/check.h"
#include "reports/report.pb.h"

namespace gate {

// Returns a one-line summary of replaying `file`.
std::string Conclusion(const engine::ScheduleFile& file, const model::ReplayResult& result);

// Returns the message of the first violation of `property`, which `timeline` must contain.
std::string MessageOf(model::Property property, const engine::Timeline& timeline);

// Returns "holds", "violated" or "diverged".
const char* VerdictName(model::ReplayResult::Outcome outcome);

// Saves the replay of the file `from` as scenarios/regressions/NAME.schedule. If `from` is that
// file, it is re-recorded, even if it diverged. Errors: InvalidArgument for a bad name;
// FailedPrecondition if the replay did not pass; AlreadyExists if the name is taken; as
// base::WriteFile.
absl::Status SaveRegression(const std::string& name, const std::string& from,
                            const model::ReplayResult& result);

// Replays every regression schedule and appends the results to `report.regressions`.
void ReplayRegressions(reports::GateReport& report);

}  // namespace gate

#endif  // GATE_REGRESSIONS_H_
