// Writes a result to the files named by --json, --junit, --sarif, --summary and --html.

#ifndef CLI_COMMON_OUTPUTS_H_
#define CLI_COMMON_OUTPUTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/common/options.h"
#include "reports/result.pb.h"

namespace cli {

// Checks the output paths, so that a command can fail before a long search. Returns an error if
// one is not writable, is named twice or is among `other_files`, or if --json would overwrite a
// file that is not JSON.
absl::Status CheckOutputs(const OutputFiles& files, std::vector<std::string> other_files = {});

// Writes `text` to `file`. On failure prints a warning and returns false.
bool WriteOrWarn(const std::string& file, const std::string& text);

// Renders `result` to each requested file, continuing after failures, and returns whether all were
// written. If `html_result` is not null, the HTML report shows that more detailed copy.
bool WriteOutputs(const OutputFiles& files, const reports::Result& result,
                  const reports::Result* html_result = nullptr);

// Prints GitHub annotations to standard output when running under GitHub Actions.
void PrintAnnotations(const reports::Result& result);

}  // namespace cli

#endif  // CLI_COMMON_OUTPUTS_H_
