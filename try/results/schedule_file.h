// Reads and writes the schedule files of `try`. try/search/schedule.proto documents the format.

#ifndef TRY_RESULTS_SCHEDULE_FILE_H_
#define TRY_RESULTS_SCHEDULE_FILE_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "reports/report.pb.h"
#include "try/config/file.h"
#include "try/search/environment.h"
#include "try/search/schedule.pb.h"

namespace try_ {

// Returns the text of a schedule file, with placeholders for the inherited values of `environment`.
std::string FormatSchedule(schedule::Schedule schedule, const Environment& environment);

// Returns the trigger with placeholders for the values that `workload` inherits.
schedule::Trigger RedactedTrigger(schedule::Trigger trigger, const config::Campaign& workload);

// Removes the values of Secrets from the paths, commands and changes that triggers name.
void HideSecrets(const Environment& redactor, schedule::Run& run);

// Removes the rules that accept known bugs.
void RemoveKnownBugs(config::Campaign& campaign);

// Restores the inherited values in the names that the trigger's faults aim at.
schedule::Trigger ExpandedTrigger(schedule::Trigger trigger, const config::Campaign& workload);

// Copies the description and the distinct triggers of a redacted finding into its `schedule`,
// unless that is empty or malformed. The description of a shard's finding is final only after
// `merge`.
void AddFindingToSchedule(reports::CauseReport& finding);

// Returns Schedule.arguments, quoted for a shell and each after a space. The shell inserts
// inherited values.
std::string ReplayArgumentsOf(const schedule::Schedule& schedule);

// The same for the text of a schedule. Returns "" if the text is malformed.
std::string ReplayArgumentsIn(const std::string& text);

// A valid schedule, with inherited values in place of their placeholders.
struct ScheduleFile {
  schedule::Schedule schedule;
  config::File settings;   // Its campaign, with the line of each value.
  bool is_edited = false;  // Whether the fields no longer have the file's `sha256`.
};

// Parses a schedule. Only `environment` fills placeholders, so a file cannot select the variables
// that it reads. `file` is used only in errors. Errors: InvalidArgument, "FILE:LINE: ...", if
// the text is malformed or truncated, or has an invalid setting or run.
absl::StatusOr<ScheduleFile> ParseSchedule(const std::string& text, const std::string& file,
                                           const Environment& environment = Environment({}));

// Like ParseSchedule, for a file that the user has not consented to. Its settings are only those
// for which `is_harmless` holds and that have no placeholder, because an expression or an error
// message could reveal an inherited value in a form that is not redacted.
absl::StatusOr<ScheduleFile> ParseUntrustedSchedule(
    const std::string& text, const std::string& file, const Environment& environment,
    absl::FunctionRef<bool(const config::Field&)> is_harmless);

// Returns a schedule or a regression as it is written. Errors: as ParseSchedule, but it does not
// validate the settings.
absl::StatusOr<schedule::Schedule> ParseAsWritten(const std::string& text, const std::string& file);

}  // namespace try_

#endif  // TRY_RESULTS_SCHEDULE_FILE_H_
