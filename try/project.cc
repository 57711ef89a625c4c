#include "try/project.h"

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
#include "try/config/findings.h"
#include "try/config/init.h"

namespace try_ {
namespace {

std::set<std::string> Mapped(const auto& texts, const auto& function) {
  std::set<std::string> mapped;
  for (const std::string& text : texts) mapped.insert(function(text));
  return mapped;
}

absl::StatusOr<config::File> BackupExample(bool with_bug) {
  ASSIGN_OR_RETURN(const std::string program,
                   base::Component("example-controllers", "./example-controllers"));
  config::File file;
  config::Process& process = *file.campaign.add_processes();
  process.add_command(program);
  process.add_command("random-name");
  if (with_bug) process.add_command("--with-bug");
  file.campaign.add_crds(base::Root() + "/examples/controllers/crds.yaml");
  file.campaign.add_apply(base::Root() + "/examples/controllers/task.yaml");
  return file;
}

reports::KnownReport ReportOf(const config::Known& known) {
  reports::KnownReport report;
  report.set_id(known.id());
  report.set_reason(known.reason());
  return report;
}

}  // namespace

absl::StatusOr<config::File> LoadFile(const TryOptions& options) {
  std::string name = options.config;
  if (options.example.starts_with("ptah")) {
    ASSIGN_OR_RETURN(const std::string directory, base::Component("ptah"));
    name = absl::StrCat(directory, "/", options.example, ".yaml");
  } else if (!options.example.empty()) {
    return BackupExample(options.example != "fixed");
  } else if (name.empty()) {
    name = config::kDefaultFile;
    if (std::error_code error; !options.command.empty() && !std::filesystem::exists(name, error))
      return config::File();
  }
  const absl::StatusOr<std::string> text = base::ReadFile(name);
  if (text.ok()) return config::ParseFile(*text, name);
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
  if (file.campaign.has_build()) {
    base::Warn("building: " + file.campaign.build());
    if (!config::RunShell(file.campaign.build())) return file.Error("build", "the command failed");
  }
  RETURN_IF_ERROR(file.CheckPaths());
  for (const std::string& path : config::PathsIn(options.flags)) {
    if (std::error_code error; !std::filesystem::exists(path, error))
      return base::UsageError(path, " does not exist");
  }
  Project project;
  ASSIGN_OR_RETURN(project.workloads_, config::WorkloadsOf(file, options.flags));
  const size_t all = project.workloads_.size();
  RETURN_IF_ERROR(config::Select(options.workloads, project.workloads_));
  project.tests_all_ = project.workloads_.size() == all && options.flags.focus().empty() &&
                       options.flags.faults().empty() && options.shard.empty() && !options.sample;
  ASSIGN_OR_RETURN(project.bundle_, config::RenderBundle(file, directory));
  project.file_ = std::move(file);
  return project;
}

KnownFindings Project::Known(const Environment& environment) const {
  const auto expand = [&](const std::string& text) { return environment.Expand(text); };
  KnownFindings known;
  for (const config::Known& one : file_.campaign.known())
    known.push_back({one.id(), Mapped(one.symptoms(), expand), Mapped(one.faults(), expand)});
  return known;
}

void Project::ReportKnown(Search& search, const Environment& environment, reports::Result& result) {
  std::map<std::string, reports::KnownReport> by_id;
  for (const RunResult& run : search.results()) {
    for (const size_t at : run.known) {
      const config::Known& known = file_.campaign.known(static_cast<int>(at));
      reports::KnownReport& report = by_id.emplace(known.id(), ReportOf(known)).first->second;
      report.set_schedules(report.schedules() + 1);
    }
  }
  for (const auto& [id, report] : by_id) *result.add_known() = report;

  const auto redact = [&](const std::string& text) { return environment.Redact(text); };
  for (const KnownFinding& one : NewFindings(search.known(), search.causes(), search.results(),
                                             search.campaign().name(), search.snapshots())) {
    KnownFinding finding = {one.id, Mapped(one.symptoms, redact), Mapped(one.faults, redact)};
    if (absl::c_any_of(search.known(), [&](const auto& known) { return known.id == one.id; })) {
      result.add_notes(absl::StrCat(
          finding.id, " is known, but not with: ", absl::StrJoin(finding.symptoms, ", "), "; when ",
          absl::StrJoin(finding.faults, ", or ")));
    }
    const auto same = absl::c_find_if(found_, [&](const KnownFinding& other) {
      return other.id == finding.id && other.symptoms == finding.symptoms;
    });
    if (same == found_.end()) {
      found_.push_back(std::move(finding));
    } else {
      same->faults.merge(finding.faults);
    }
  }
}

std::vector<reports::KnownReport> Project::Gone(const std::vector<reports::Result>& results) const {
  std::set<std::string> listed;
  for (const reports::Result& result : results) {
    if (!tests_all_ || result.checks().empty() || !result.incomplete().empty() ||
        !result.inconclusive().empty()) {
      return {};
    }
    for (const reports::KnownReport& known : result.known()) listed.insert(known.id());
    for (const reports::CauseReport& cause : result.causes()) listed.insert(cause.id());
  }
  std::vector<reports::KnownReport> gone;
  for (const config::Known& known : file_.campaign.known()) {
    if (listed.insert(known.id()).second) gone.push_back(ReportOf(known));
  }
  return gone;
}

absl::Status Project::Accept(const std::string& reason) const {
  if (found_.empty()) return absl::OkStatus();
  std::fflush(stdout);
  if (reason.empty()) {
    base::Warn("to record the findings as known, run again with --accept REASON");
    return absl::OkStatus();
  }
  std::vector<config::Known> added;
  for (const KnownFinding& finding : found_) {
    config::Known& known = added.emplace_back();
    known.set_id(finding.id);
    known.set_reason(reason);
    known.mutable_symptoms()->Assign(finding.symptoms.begin(), finding.symptoms.end());
    known.mutable_faults()->Assign(finding.faults.begin(), finding.faults.end());
  }
  ASSIGN_OR_RETURN(std::string text, base::ReadFile(file_.name));
  ASSIGN_OR_RETURN(text, config::WithKnown(text, file_.name, added));
  RETURN_IF_ERROR(base::WriteFile(file_.name, text));
  base::Warn(absl::StrCat("added ", reports::Plural(added.size(), "finding"), " to ", file_.name));
  return absl::OkStatus();
}

}  // namespace try_
