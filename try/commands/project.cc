#include "try/commands/project.h"

#include <cstdio>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/component.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/result.h"
#include "try/commands/build.h"
#include "try/config/document.h"
#include "try/config/edit.h"
#include "try/faults/selection.h"
#include "try/results/result.h"

namespace try_ {
namespace {

absl::StatusOr<config::File> TaskExample(const char* controller, const char* sample,
                                         bool with_bug) {
  ASSIGN_OR_RETURN(const std::string program,
                   base::Component("example-controllers", "./example-controllers"));
  config::File file;
  config::Process& process = *file.campaign.add_processes();
  process.add_command(program);
  process.add_command(controller);
  if (with_bug) process.add_command("--with-bug");
  file.campaign.add_crds(base::Root() + "/examples/controllers/crds.yaml");
  file.campaign.add_apply(base::Root() + "/examples/controllers/" + sample);
  return file;
}

}  // namespace

absl::StatusOr<std::string> ReadFileOfAtMost(size_t mebibytes, const std::string& file) {
  std::error_code error;
  if (std::filesystem::file_size(file, error) > mebibytes << 20 && !error)
    return base::UsageError(file, ":1: larger than the limit of ", mebibytes, " MiB");
  return base::ReadFile(file);
}

absl::StatusOr<config::File> LoadFile(const TryOptions& options) {
  std::string name = options.config;
  const std::string family = options.example.substr(0, options.example.find('-'));
  if (family == "ptah" || family == "redis") {
    ASSIGN_OR_RETURN(const std::string directory, base::Component(family));
    name = absl::StrCat(directory, "/", options.example, ".yaml");
  } else if (family == "migration") {
    ASSIGN_OR_RETURN(config::File file,
                     TaskExample("migration", "migration.yaml", options.example == family));
    file.campaign.mutable_postgres();
    return file;
  } else if (!options.example.empty()) {
    return TaskExample("random-name", "task.yaml", options.example != "fixed");
  } else if (name.empty()) {
    name = config::kDefaultFile;
    if (std::error_code error; !options.command.empty() && !std::filesystem::exists(name, error))
      return config::File();
  }
  const absl::StatusOr<std::string> text = ReadFileOfAtMost(config::kProjectMebibytesMax, name);
  if (text.ok()) return config::ParseFile(*text, name);
  if (absl::IsInvalidArgument(text.status())) return text.status();
  return base::UsageError(text.status().message(), "; write it with `stopgap init`, or name a ",
                          "controller: stopgap try [OPTIONS] -- bin/manager");
}

absl::StatusOr<Project> Project::Prepare(config::File file, const TryOptions& options,
                                         const std::string& directory) {
  auto& processes = *file.campaign.mutable_processes();
  if (!options.command.empty()) {
    config::Process& first = processes.empty() ? *processes.Add() : processes[0];
    first.mutable_command()->Assign(options.command.begin(), options.command.end());
  }
  if (processes.empty()) {
    return file.Error("", "no controller is named; add `processes: [{command: [bin/manager]}]`");
  }
  RETURN_IF_ERROR(CheckFaultNames(file, options.flags));
  if (file.campaign.has_build() && !RunBuild(file.campaign.build()))
    return file.Error("build", "the command failed");
  RETURN_IF_ERROR(file.CheckPaths());
  for (const std::string& path : config::PathsIn(options.flags)) {
    if (std::error_code error; !std::filesystem::exists(path, error))
      return base::UsageError(path, " does not exist");
  }
  Project project;
  project.workloads_ = config::WorkloadsOf(file, options.flags);
  const size_t all = project.workloads_.size();
  RETURN_IF_ERROR(config::Select(options.workloads, project.workloads_));
  project.omits_workloads_ = project.workloads_.size() != all;
  project.tests_all_ = !project.omits_workloads_ && options.flags.focus().empty() &&
                       options.flags.faults().empty() && options.shard.empty() && !options.runs_max;
  ASSIGN_OR_RETURN(project.bundle_, config::RenderBundle(file, directory));
  project.file_ = std::move(file);
  return project;
}

void Project::PinImages(const std::vector<protocol::FetchedImage>& images) {
  for (config::Workload& workload : workloads_) {
    for (int at = 0; at < workload.campaign.images_size(); ++at)
      workload.campaign.mutable_images(at)->set_digest(images.at(at).digest());
  }
}

std::vector<reports::RuleUse> Project::UnusedRules(
    const std::vector<reports::Result>& results) const {
  std::set<std::string> listed;
  for (const reports::Result& result : results) {
    const bool is_complete =
        !result.checks().empty() && result.incomplete().empty() && result.inconclusive().empty();
    if (!tests_all_ || !is_complete) return {};
    for (const reports::RuleUse& rule : result.rules()) listed.insert(rule.match());
  }
  std::vector<reports::RuleUse> unused;
  for (const config::Workload& workload : workloads_) {
    for (const config::Rule& rule : workload.campaign.rules()) {
      if (const auto report = ReportOf(rule, 0); listed.insert(report.match()).second)
        unused.push_back(report);
    }
  }
  return unused;
}

absl::Status Project::Accept(const reports::Result& result, const std::string& reason) const {
  std::vector<std::string> matches;
  for (const reports::CauseReport& bug : result.causes()) matches.push_back(bug.match());
  if (matches.empty()) return absl::OkStatus();
  std::fflush(stdout);
  ASSIGN_OR_RETURN(std::string text, base::ReadFile(file_.name));
  ASSIGN_OR_RETURN(text, config::WithRules(text, file_.name, matches, reason));
  RETURN_IF_ERROR(base::WriteFile(file_.name, text));
  base::Warn(absl::StrCat("added ", reports::Plural(matches.size(), "rule"), " to ", file_.name));
  return absl::OkStatus();
}

}  // namespace try_
