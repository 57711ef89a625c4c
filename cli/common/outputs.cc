#include "cli/common/outputs.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "cli/common/command.h"
#include "base/files.h"
#include "reports/result.h"
#include "reports/render/page.h"

namespace cli {

absl::StatusOr<Outputs> Outputs::Of(const Arguments& arguments) {
  Outputs outputs;
  for (size_t at = 0; at < std::size(kOutputOptions); ++at) {
    const char* option = kOutputOptions[at];
    const auto file = arguments.Get(option);
    if (!file) continue;
    if (*file == "-") {
      return absl::InvalidArgumentError(
          absl::StrCat("expected a file after ", option, "; what is said goes to standard output"));
    }
    const absl::Status may =
        absl::string_view(option) == "--json" ? MayWriteReport(*file) : MayWriteFile(*file);
    if (!may.ok()) return may;
    for (size_t other = 0; other < at; ++other) {
      if (!outputs.files_[other].empty() && AreOneFile(outputs.files_[other], *file)) {
        return absl::InvalidArgumentError(
            absl::StrCat(kOutputOptions[other], " and ", option, " both name ", *file));
      }
    }
    outputs.files_[at] = *file;
  }
  return outputs;
}

bool Outputs::Names(const std::string& file) const {
  return std::any_of(std::begin(files_), std::end(files_),
                     [&](const std::string& own) { return !own.empty() && AreOneFile(own, file); });
}

bool Outputs::Write(const reports::Outcome& outcome, const std::string& json,
                    bool annotates) const {
  const char* github = std::getenv("GITHUB_ACTIONS");
  if (annotates && github != nullptr && absl::string_view(github) == "true") {
    std::fputs(reports::GitHubAnnotations(outcome).c_str(), stdout);
  }
  std::fflush(stdout);  // Before a file that may be /dev/stdout.
  bool all = true;
  for (size_t at = 0; at < std::size(kOutputOptions); ++at) {
    if (files_[at].empty()) continue;
    std::string text;
    switch (at) {
      case 0:
        text = json;
        break;
      case 1:
        text = reports::JunitOf(outcome);
        break;
      case 2:
        text = reports::SarifOf(outcome);
        break;
      case 3:
        text = reports::SummaryOf(outcome);
        break;
      default:
        text = reports::PageOf(outcome);
    }
    const absl::Status written = WriteFile(files_[at], text);
    if (written.ok()) continue;
    Refuse(std::string(written.message()));
    all = false;
  }
  return all;
}

}  // namespace cli
