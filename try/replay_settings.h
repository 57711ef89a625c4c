// Chooses the settings of a replay. A schedule is data and may come from a stranger, so it decides
// only the faults and the checks. All other settings are *host settings*: they can run a command,
// read a file or inherit a variable. They come from the project file and the command line, or else
// need the user's consent.
// See: docs/try/findings.md#replaying-a-schedule

#ifndef TRY_REPLAY_SETTINGS_H_
#define TRY_REPLAY_SETTINGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "try/options.h"
#include "try/results/schedule_file.h"
#include "try/tester.h"

namespace try_ {

struct ReplaySettings {
  ScheduleFile saved;
  config::Workload workload;
  std::string difference = {};  // Names the host settings that are not as recorded, if any.
};

// Reads the schedule and calls `tester.Prepare`. May ask on the terminal. Errors: InvalidArgument
// for invalid input, without consent, or if the project lacks the schedule's workload or steps.
absl::StatusOr<ReplaySettings> PrepareReplay(const ReplayOptions& options, Tester& tester);

}  // namespace try_

#endif  // TRY_REPLAY_SETTINGS_H_
