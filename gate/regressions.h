// Regression schedules: traces of fixed bugs, stored in scenarios/regressions/. The full gate
// replays each one, even if it exceeds its scenario's fault bound.

#ifndef GATE_REGRESSIONS_H_
#define GATE_REGRESSIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gate/explore.h"
#include "model/search/replay.h"
#include "reports/report.pb.h"

namespace gate {

// Returns a one-line summary of replaying `file`.
std::string Conclusion(const engine::ScheduleFile& file, const model::ReplayResult& result);

// Returns the message of the first violation of `property`, which `timeline` must contain.
std::string MessageOf(model::Property property, const engine::Timeline& timeline);

// Returns "holds", "violated" or "diverged".
const char* VerdictName(model::ReplayResult::Outcome outcome);

// Returns the file of a new regression as reports name it. It is in scenarios/regressions/ of a
// checkout, or else in the working directory, because an upgrade replaces an archive.
std::string RegressionFileNamed(const std::string& name);

// Saves the replay of `from` as scenarios/regressions/NAME.schedule, with the faults of `from`. If
// `from` is that file, it is re-recorded, even if it diverged. A `scenario` from outside scenarios/
// is stored in the regression. Errors: InvalidArgument for a bad name; FailedPrecondition if the
// replay did not pass or has lost a fault; AlreadyExists if the name is taken; as base::WriteFile.
absl::Status SaveRegression(const std::string& name, const engine::ScheduleFile& from,
                            const model::LoadedScenario& scenario,
                            const model::ReplayResult& result);

// Returns a report for each regression of the checkout, sorted by file. Each report has the file's
// path and SHA-256, and is undecided. Errors: FailedPrecondition if the directory exists but cannot
// be listed.
absl::StatusOr<std::vector<reports::RegressionReport>> ListRegressions();

// Replays the files of `report.regressions` in the workers of `request`, and fills in the results.
// A regression stays undecided if its worker fails, the deadline passes or the run is interrupted.
void ReplayRegressions(const ExploreRequest& request, reports::GateReport& report);

// Adds an undecided result for each regression of the checkout that no shard has replayed in its
// present form, and sorts the results by file. Errors: as ListRegressions.
absl::Status AddMissingRegressions(reports::GateReport& merged);

}  // namespace gate

#endif  // GATE_REGRESSIONS_H_
