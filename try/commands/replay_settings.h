// Chooses the settings of a replay. A schedule is data and may come from a stranger, so it decides
// only the faults and the checks. All other settings are *host settings*: they can run a command,
// read a file or inherit a variable. They come from the project file and the command line, or else
// need the user's consent.
// See: docs/try/findings.md#replaying-a-schedule

#ifndef TRY_COMMANDS_REPLAY_SETTINGS_H_
#define TRY_COMMANDS_REPLAY_SETTINGS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/commands/options.h"
#include "try/commands/tester.h"
#include "try/results/schedule_file.h"

namespace try_ {

// The triggers that have the same settings, and so share their reference runs.
struct ReplayGroup {
  config::Workload workload;
  std::vector<SavedTrigger> triggers = {};
  std::string difference = {};  // Names the host settings that are not as recorded, if any.
};

struct ReplaySettings {
  std::vector<ReplayGroup> groups;  // At least one.
  // Set if there is one file, and that is no regression. Its run is the very first trigger.
  std::optional<ScheduleFile> only_schedule;
};

// Calls `tester.Prepare`, and assigns the triggers of at least one file to workloads. A regression
// uses only the project's settings. May ask on the terminal. Errors: InvalidArgument for invalid
// input, without consent, or if the project lacks the workload or steps of a schedule's own
// history.
absl::StatusOr<ReplaySettings> PrepareReplay(const std::vector<WrittenSchedule>& files,
                                             const ReplayOptions& options, Tester& tester);

}  // namespace try_

#endif  // TRY_COMMANDS_REPLAY_SETTINGS_H_
