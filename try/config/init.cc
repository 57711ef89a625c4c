#include "try/config/init.h"

#include <cstdio>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/temp_directory.h"
#include "try/config/file.h"
#include "try/config/keys.h"
#include "try/config/survey.h"

namespace try_::config {
namespace {

std::string ProcessesText(const Survey& survey) {
  std::string text;
  if (!survey.go_package.empty())
    absl::StrAppend(&text, "build: ", YamlScalar("go build -o bin/manager " + survey.go_package),
                    "\n");
  absl::StrAppend(&text, "processes:\n  - command: [bin/manager]\n");
  for (size_t i = 0; survey.deployments.size() > 1 && i < survey.deployments.size(); ++i) {
    absl::StrAppend(&text, i == 0 ? "    " : "  # - command: [PROGRAM]\n  #   ",
                    "deployment: ", YamlScalar(TextAt(survey.deployments[i], {"metadata", "name"})),
                    "\n");
  }
  return text;
}

std::string InstallText(const Survey& survey) {
  std::string text;
  if (!survey.tool.empty()) {
    const std::string source = YamlScalar(survey.source);
    absl::StrAppend(&text, "install:\n  ", survey.tool, ": ",
                    survey.tool == "manifests" ? "[" + source + "]" : source, "\n");
  }
  if (!survey.name_space.empty() && survey.name_space != "default")
    absl::StrAppend(&text, "namespace: ", YamlScalar(survey.name_space), "\n");
  if (!survey.crds.empty()) absl::StrAppend(&text, "crds: [", YamlScalar(survey.crds), "]\n");
  return text;
}

// Only the first sample is active, because the other kinds often depend on it.
std::string WorkloadsText(const Survey& survey) {
  std::string text =
      "# Each sample is created, deleted and recreated. It is also scaled and has an option\n"
      "# switched if it has such fields, or if `scale:` and `toggle:` name them.\nworkloads:\n";
  if (survey.samples.empty()) return text + "  basic:\n    sample: sample.yaml\n";
  for (const Sample& sample : survey.samples) {
    const char* margin = &sample == &survey.samples[0] ? "  " : "  # ";
    absl::StrAppend(&text, margin, absl::AsciiStrToLower(TextAt(sample.object, {"kind"})), ":\n",
                    margin, "  sample: ", YamlScalar(sample.file), "\n");
    if (!sample.scale.empty()) absl::StrAppend(&text, margin, "  scale: ", sample.scale, "\n");
  }
  return text;
}

}  // namespace

absl::StatusOr<int> RunInit(const InitOptions& options) {
  if (options.schema || options.reference) {
    std::fputs((options.schema ? JsonSchema() : ReferencePage()).c_str(), stdout);
    return base::kExitOk;
  }
  if (std::error_code error; !options.force && std::filesystem::exists(kDefaultFile, error))
    return base::UsageError(kDefaultFile, " exists; pass --force to replace it");
  const base::TempDirectory scratch;
  if (scratch.name().empty())
    return base::UsageError("cannot create a directory in /dev/shm or /tmp");
  const Survey survey = SurveyRepository(scratch.name());
  for (const std::string& line : survey.rejected) base::Warn("skipped " + line);
  if (survey.tool.empty() && survey.crds.empty()) {
    return base::UsageError("found no install bundle and no CRDs; run this in the root of the ",
                            "operator's repository, after generating its manifests");
  }
  const std::string text =
      absl::StrCat("# Read by `stopgap try`. `stopgap init --reference` describes all keys.\n",
                   ProcessesText(survey), InstallText(survey), "\n", WorkloadsText(survey));
  RETURN_IF_ERROR(ParseFile(text, kDefaultFile).status());
  RETURN_IF_ERROR(base::WriteFile(kDefaultFile, text));
  std::printf("%s\nWrote %s.\n", text.c_str(), kDefaultFile);
  if (survey.go_package.empty())
    std::puts("No Go program was found: set `command` to the one that starts the controller.");
  if (survey.samples.empty()) std::puts("No usable sample was found: write one to sample.yaml.");
  std::printf("Then run: %s try\n", base::Program().c_str());
  return base::kExitOk;
}

}  // namespace try_::config
