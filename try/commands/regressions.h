// A project's regressions: the triggers of the bugs that it has fixed.
// See: docs/try/findings.md#regressions

#ifndef TRY_COMMANDS_REGRESSIONS_H_
#define TRY_COMMANDS_REGRESSIONS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/commands/project.h"
#include "try/search/session.h"

namespace try_ {

using TriggersByWorkload = std::map<std::string, std::vector<SavedTrigger>>;

// A schedule or a regression, with its placeholders for inherited values.
struct WrittenSchedule {
  std::string file, text;
  schedule::Schedule schedule;
};

// Returns the directory beside the project file: "stopgap-regressions" for stopgap.yaml.
std::string RegressionDirectoryOf(const TryOptions& options);

// Reads files, and the *.schedule files of directories in the order of their names. Errors:
// InvalidArgument if one cannot be read or is malformed.
absl::StatusOr<std::vector<WrittenSchedule>> ReadSchedules(const std::vector<std::string>& paths);

// Returns the workload that a schedule calls `name`, or null.
const config::Workload* FindWorkload(const std::string& name, const Project& project);

// Prepares a trigger of `source` for `workload`. Its outcome is `unreached` if `workload` is null,
// or does not begin with the trigger's steps.
SavedTrigger PrepareTrigger(const schedule::Trigger& trigger, const WrittenSchedule& source,
                            const config::Workload* workload);

// Returns the triggers of the project's regressions. The first workload reports those whose own
// workload is missing. Errors: as ReadSchedules.
absl::StatusOr<TriggersByWorkload> LoadRegressions(const Project& project,
                                                   const TryOptions& options);

}  // namespace try_

#endif  // TRY_COMMANDS_REGRESSIONS_H_
