// Writes a result to the files named by --json, --junit, --sarif, --summary, --html and --table.

#ifndef REPORTS_RENDER_OUTPUTS_H_
#define REPORTS_RENDER_OUTPUTS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "reports/result.pb.h"

namespace reports {

inline constexpr char kDefaultScheduleDir[] = "schedules";

// The paths of the reports to write.
struct OutputFiles {
  std::string json, junit, sarif, summary, html;
  std::string table = {};  // Of `try`.
};

struct MergeOptions {
  std::vector<std::string> files;
  std::string schedule_dir = kDefaultScheduleDir;
  OutputFiles outputs;
  std::optional<int> parallel;
};

// Checks the output paths, so that a command can fail before a long search. Returns an error if
// one is not writable, is named twice or is among `other_files`, or if it would overwrite a
// file that is no report of its format.
absl::Status CheckOutputs(const OutputFiles& files, std::vector<std::string> other_files = {});

// Writes reports that say why `command` has no verdict. With `only_replaces`, it creates no file.
void WriteFailure(OutputFiles files, const std::string& command, const std::string& reason,
                  bool only_replaces = false);

// Writes `text` to `file`. On failure prints a warning and returns false.
bool WriteOrWarn(const std::string& file, const std::string& text);

// Renders `result` to each requested file, continuing after failures, and returns whether all were
// written. If `html_result` is not null, the HTML report shows that more detailed copy.
bool WriteOutputs(const OutputFiles& files, const Result& result,
                  const Result* html_result = nullptr);

// Prints GitHub annotations to standard output when running under GitHub Actions.
void PrintAnnotations(const Result& result);

}  // namespace reports

#endif  // REPORTS_RENDER_OUTPUTS_H_
