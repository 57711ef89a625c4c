#include "cli/test_record.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/files.h"
#include "cli/tree.h"

namespace cli {

TestRecord TestRecord::Of(const std::string& root) {
  TestRecord record;
  const std::string file = absl::StrCat(root, "/.stopgap/tests");
  std::error_code none;
  const std::filesystem::file_time_type began = std::filesystem::last_write_time(file, none);
  if (none || IsNewerThan(root, TestedFolders(), began)) return record;
  const absl::StatusOr<std::string> text = ReadFile(file);
  if (!text.ok()) return record;
  for (absl::string_view line : absl::StrSplit(*text, '\n')) {
    if (absl::ConsumePrefix(&line, "passed ")) {
      record.outcomes_.emplace(line, reports::TestOutcome::kPassed);
    } else if (absl::ConsumePrefix(&line, "failed ")) {
      record.outcomes_.emplace(line, reports::TestOutcome::kFailed);
    }
  }
  return record;
}

reports::TestOutcome TestRecord::OutcomeOf(const std::string& test) const {
  const auto found = outcomes_.find(test);
  return found == outcomes_.end() ? reports::TestOutcome::kNotRun : found->second;
}

}  // namespace cli
