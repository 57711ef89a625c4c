#include "model/scenarios/scenario.h"

#include <fnmatch.h>
#include <google/protobuf/text_format.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "engine/saved_text.h"
#include "engine/text_errors.h"
#include "model/catalog/assumptions.h"
#include "model/scenarios/scenario.pb.h"
#include "model/scenarios/scenario_check.h"

namespace model {
namespace {

using ParseInfoTree = google::protobuf::TextFormat::ParseInfoTree;

constexpr size_t kScenarioBytesMax = 1 << 20;
constexpr absl::string_view kExtension = ".textproto";

absl::Status Unreadable(const std::string& file, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(file, ": ", why));
}

// Scenario files by file name. The key includes the extension, so the order is that of `ls`.
using FileIndex = std::multimap<std::string, std::filesystem::path>;

absl::StatusOr<FileIndex> IndexDirectory(const std::string& directory) {
  FileIndex index;
  std::error_code error;
  // A range-based loop would throw on an unreadable subdirectory.
  for (std::filesystem::recursive_directory_iterator entry(directory, error), end;
       !error && entry != end; entry.increment(error)) {
    const std::filesystem::path& path = entry->path();
    if (path.extension().string() == kExtension) index.emplace(path.filename().string(), path);
  }
  if (error) return Unreadable(directory, "expected a directory of scenarios");
  return index;
}

absl::StatusOr<std::string> ReadScenarioFile(const std::string& file) {
  std::error_code error;
  if (!std::filesystem::exists(file, error)) {
    return Unreadable(file, "expected a scenario, and there is no such file");
  }
  if (!std::filesystem::is_regular_file(file, error)) return Unreadable(file, "expected a file");
  if (std::filesystem::file_size(file, error) > kScenarioBytesMax) {
    return Unreadable(absl::StrCat(file, ":1"), "expected a scenario of at most 1 MiB");
  }
  std::ifstream stream(file, std::ios::binary);
  std::ostringstream bytes;
  bytes << stream.rdbuf();
  if (!stream) return Unreadable(file, "expected a file that can be read");
  // The digest of a scenario must not depend on how it was saved.
  std::string text = engine::PlainText(bytes.str());
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  return text;
}

absl::Status ParseAndCheck(absl::string_view text, absl::string_view file, Scenario& scenario,
                           ParseInfoTree& places) {
  RETURN_IF_ERROR(engine::ParseTextProto(text, file, scenario, places));
  return CheckScenario(scenario, places, file);
}

// Returns the files of a `what_if_directory`. A file of another type is an error, so that no script
// is skipped. Hidden files, such as those of an editor, do not count.
absl::StatusOr<std::set<std::filesystem::path>> FilesOfScripts(
    const std::filesystem::path& directory) {
  std::set<std::filesystem::path> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::filesystem::path& file = entry->path();
    if (file.filename().string().starts_with(".")) continue;
    if (file.extension() != ".scripts")
      return Unreadable(file, "expected a name such as TOPIC.scripts");
    files.insert(file);
  }
  if (error || files.empty())
    return Unreadable(directory, "expected a directory of *.scripts files");
  return files;
}

// Replaces a file's `what_if_designs`, so that they do not apply to the scripts of another file.
void MoveDesignsIntoScripts(Scenario& file) {
  for (Scenario::WhatIf& what_if : *file.mutable_what_if()) {
    if (what_if.designs().empty()) *what_if.mutable_designs() = file.what_if_designs();
  }
  file.clear_what_if_designs();
}

// Parses a file of a `what_if_directory`, whose scripts may use the shorthands of `scenario`.
absl::StatusOr<Scenario> ParseScripts(absl::string_view text, const std::string& file,
                                      const Scenario& scenario, ParseInfoTree& places) {
  Scenario parsed;
  RETURN_IF_ERROR(engine::ParseTextProto(text, file, parsed, places));
  Scenario with_these_scripts = scenario;
  *with_these_scripts.mutable_what_if() = parsed.what_if();
  *with_these_scripts.mutable_what_if_designs() = parsed.what_if_designs();
  parsed.clear_what_if();
  parsed.clear_what_if_designs();
  if (parsed.ByteSizeLong() > 0)
    return Unreadable(file, "expected only what_if and what_if_designs");
  RETURN_IF_ERROR(CheckScenario(with_these_scripts, places, file));
  MoveDesignsIntoScripts(with_these_scripts);
  return with_these_scripts;
}

// Errors name `file`, and reports `shown_as`.
absl::StatusOr<LoadedScenario> LoadFile(const std::filesystem::path& file,
                                        const std::filesystem::path& shown_as) {
  ASSIGN_OR_RETURN(std::string all_text, ReadScenarioFile(file));
  const auto scenario = std::make_shared<Scenario>();
  ParseInfoTree places;
  RETURN_IF_ERROR(ParseAndCheck(all_text, file.string(), *scenario, places));
  auto sources = SourcesOfScripts(*scenario, places, shown_as.string());

  if (const std::string directory = scenario->what_if_directory(); !directory.empty()) {
    scenario->clear_what_if_directory();
    MoveDesignsIntoScripts(*scenario);
    ASSIGN_OR_RETURN(const auto files, FilesOfScripts(file.parent_path() / directory));
    for (const std::filesystem::path& scripts_file : files) {
      ASSIGN_OR_RETURN(const std::string text, ReadScenarioFile(scripts_file));
      ParseInfoTree script_places;
      ASSIGN_OR_RETURN(const Scenario scripts,
                       ParseScripts(text, scripts_file, *scenario, script_places));
      scenario->mutable_what_if()->MergeFrom(scripts.what_if());
      const std::string shown = shown_as.parent_path() / directory / scripts_file.filename();
      for (auto& of_entry : SourcesOfScripts(scripts, script_places, shown))
        sources.push_back(std::move(of_entry));
      all_text += text;
    }
  }
  return LoadedScenario{.name = file.stem(),
                        .path = shown_as,
                        .sha256 = base::Sha256Hex(all_text),
                        .scenario = scenario,
                        .script_sources = std::move(sources)};
}

absl::StatusOr<LoadedScenario> LoadIndexed(const std::string& directory, const FileIndex& index,
                                           absl::string_view name) {
  if (const size_t at = name.rfind(kDropSeparator); at != absl::string_view::npos) {
    ASSIGN_OR_RETURN(const auto base, LoadIndexed(directory, index, name.substr(0, at)));
    return WithoutAssumption(base, name.substr(at + 1));
  }
  const std::string file = absl::StrCat(name, kExtension);
  if (const size_t count = index.count(file); count != 1) {
    return Unreadable(directory, absl::StrCat("expected a scenario in exactly one file named ",
                                              file, ", found ", count));
  }
  const std::filesystem::path& path = index.find(file)->second;
  return LoadFile(path, "scenarios" / path.lexically_relative(directory));
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Scenario>> ParseScenario(absl::string_view text,
                                                              absl::string_view file) {
  auto scenario = std::make_shared<Scenario>();
  ParseInfoTree places;
  RETURN_IF_ERROR(ParseAndCheck(text, file, *scenario, places));
  if (!scenario->what_if_directory().empty())
    return Unreadable(std::string(file),
                      "expected what_if_directory only in a scenario's own file");
  return scenario;
}

absl::StatusOr<LoadedScenario> ScenarioFromLines(const std::string& name,
                                                 std::vector<std::string> lines) {
  const std::string text = absl::StrJoin(lines, "\n");
  ASSIGN_OR_RETURN(std::shared_ptr<const Scenario> scenario, ParseScenario(text, name));
  return LoadedScenario{.name = name,
                        .path = name,
                        .sha256 = base::Sha256Hex(text),
                        .scenario = std::move(scenario),
                        .lines = std::move(lines)};
}

std::string FormatScenario(const Scenario& scenario) {
  std::string text;
  google::protobuf::TextFormat::Printer printer;
  printer.SetUseUtf8StringEscaping(true);
  printer.PrintToString(scenario, &text);
  return text;
}

absl::StatusOr<LoadedScenario> LoadScenario(const std::string& file) {
  return LoadFile(file, /*shown_as=*/file);
}

absl::StatusOr<LoadedScenario> LoadNamedScenario(const std::string& directory,
                                                 absl::string_view name) {
  ASSIGN_OR_RETURN(const FileIndex index, IndexDirectory(directory));
  return LoadIndexed(directory, index, name);
}

absl::StatusOr<std::vector<std::string>> ScenarioNames(const std::string& directory) {
  ASSIGN_OR_RETURN(const FileIndex index, IndexDirectory(directory));
  if (index.empty()) return Unreadable(directory, "expected at least one *.textproto");
  std::vector<std::string> names;
  for (const auto& [file, path] : index) names.push_back(path.stem().string());
  return names;
}

absl::StatusOr<std::vector<LoadedScenario>> LoadScenarios(const std::string& directory,
                                                          const std::vector<std::string>& names) {
  ASSIGN_OR_RETURN(const FileIndex index, IndexDirectory(directory));
  std::vector<LoadedScenario> scenarios;
  std::vector<std::string> wrong;
  for (const std::string& name : names) {
    absl::StatusOr<LoadedScenario> loaded = LoadIndexed(directory, index, name);
    if (loaded.ok()) {
      scenarios.push_back(*std::move(loaded));
    } else {
      wrong.emplace_back(loaded.status().message());
    }
  }
  if (wrong.empty()) return scenarios;
  return absl::InvalidArgumentError(absl::StrJoin(wrong, "; "));
}

absl::StatusOr<LoadedScenario> WithoutAssumption(const LoadedScenario& base,
                                                 absl::string_view name) {
  ASSIGN_OR_RETURN(const AssumptionInfo* info, AssumptionByName(name));
  auto scenario = std::make_shared<Scenario>(*base.scenario);
  const bool merged =
      google::protobuf::TextFormat::MergeFromString(std::string(info->faults), scenario.get());
  STOPGAP_CHECK(merged, "an assumption's faults are not valid Scenario fields");
  scenario->add_dropped_assumptions(std::string(name));
  scenario->clear_rules();
  scenario->clear_writes();
  scenario->clear_reaches();
  scenario->set_combine(Scenario::EVERYWHERE);
  // The new faults could make an exhaustive search infinite.
  if (scenario->faults_max() == 0) scenario->set_faults_max(2);
  const std::string derived = absl::StrCat(base.name, kDropSeparator, name);
  // A replay cannot find a file outside scenarios/ by its name, so the schedule must contain it.
  if (std::filesystem::path(base.path).is_absolute()) {
    return ScenarioFromLines(derived,
                             absl::StrSplit(FormatScenario(*scenario), '\n', absl::SkipEmpty()));
  }
  return LoadedScenario{.name = derived,
                        .path = absl::StrCat("scenarios/", derived, ".textproto"),
                        .sha256 = base::Sha256Hex(FormatScenario(*scenario)),
                        .scenario = scenario};
}

bool MatchesGlob(absl::string_view glob, absl::string_view name) {
  return fnmatch(std::string(glob).c_str(), std::string(name).c_str(), 0) == 0;
}

}  // namespace model
