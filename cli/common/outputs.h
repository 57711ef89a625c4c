// The files that a run writes for other programs: --json, --junit, --sarif, --summary, --html.

#ifndef CLI_COMMON_OUTPUTS_H_
#define CLI_COMMON_OUTPUTS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/arguments.h"
#include "reports/result.pb.h"

namespace cli {

// The options that name them, for Arguments::Parse and for people.
inline constexpr const char* kOutputOptions[] = {"--json", "--junit", "--sarif", "--summary",
                                                 "--html"};
inline constexpr char kOutputsUsage[] =
    "  --json FILE         write all that was found, for other programs\n"
    "  --junit FILE        the same as JUnit XML, which CI systems show as tests\n"
    "  --sarif FILE        as SARIF 2.1.0, which they show beside the code\n"
    "  --summary FILE      as Markdown, for the page of a run or of a pull request\n"
    "  --html FILE         as a page to look at what went wrong, step by step\n";

class Outputs {
 public:
  // Whether all of them could be written, so that nobody waits for a report that is lost at the
  // end. Errors: one line that names the file and why.
  static absl::StatusOr<Outputs> Of(const Arguments& arguments);

  // Writes all that were asked for; `json` is what --json gets. On GitHub it prints annotations
  // besides. Says what could not be written, and returns whether nothing was lost.
  bool Write(const reports::Outcome& outcome, const std::string& json, bool annotates = true) const;

  // Whether one of them is this file.
  bool Names(const std::string& file) const;

  // Whether the page was asked for, which shows every step in detail.
  bool has_page() const { return !files_[4].empty(); }

 private:
  std::string files_[std::size(kOutputOptions)];  // In the order of the options; empty: not asked.
};

}  // namespace cli

#endif  // CLI_COMMON_OUTPUTS_H_
