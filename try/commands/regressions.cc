#include "try/commands/regressions.h"

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <set>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "nlohmann/json.hpp"
#include "try/config/campaign.h"
#include "try/results/schedule_file.h"
#include "try/search/schedule.h"

namespace try_ {
namespace {

absl::StatusOr<std::set<std::string>> ScheduleFilesAt(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::set{path};
  std::set<std::string> files;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() == ".schedule") files.insert(at->path());
  }
  if (error) return base::UsageError(path, ": cannot be read: ", error.message());
  return files;
}

// Returns the workload's name and steps as a schedule has them.
schedule::Trigger AsWritten(const config::Workload& workload) {
  return RedactedTrigger(TriggerOf({}, workload.campaign), workload.campaign);
}

// Sorts the keys of the patch in a step's name.
std::string WithSortedPatch(const std::string& name) {
  const size_t begin = name.find('{'), end = name.rfind('}');
  if (begin == name.npos || end == name.npos || end < begin) return name;
  const auto patch = nlohmann::json::parse(name.substr(begin, end + 1 - begin), nullptr, false);
  return patch.is_discarded() ? name : name.substr(0, begin) + patch.dump() + name.substr(end + 1);
}

// Faults refer to steps by their numbers, so steps may only have been appended. A file may have a
// patch, or the digest of a long one, as the project has spelt it.
bool HasStepsOf(const schedule::Trigger& trigger, const config::Workload& workload) {
  const schedule::Trigger current = AsWritten(workload);
  const std::vector<std::string> spelt = config::StepNamesOf(workload.campaign);
  return trigger.steps_size() <= current.steps_size() &&
         std::ranges::all_of(std::views::iota(0, trigger.steps_size()), [&](int at) {
           const std::string& saved = trigger.steps(at);
           return WithSortedPatch(saved) == WithSortedPatch(current.steps(at)) ||
                  saved == spelt[at + 1];
         });
}

}  // namespace

std::string RegressionDirectoryOf(const TryOptions& options) {
  std::filesystem::path file = options.config.empty() ? config::kDefaultFile : options.config;
  return file.replace_extension().string() + "-regressions";
}

absl::StatusOr<std::vector<WrittenSchedule>> ReadSchedules(const std::vector<std::string>& paths) {
  std::vector<WrittenSchedule> all;
  for (const std::string& path : paths) {
    ASSIGN_OR_RETURN(const std::set<std::string> files, ScheduleFilesAt(path));
    for (const std::string& file : files) {
      constexpr size_t kMebibytesMax = 16;
      const absl::StatusOr<std::string> text = ReadFileOfAtMost(kMebibytesMax, file);
      if (!text.ok()) return base::UsageError(text.status().message());
      ASSIGN_OR_RETURN(const schedule::Schedule schedule, ParseAsWritten(*text, file));
      all.push_back({.file = file, .text = *text, .schedule = schedule});
    }
  }
  return all;
}

const config::Workload* FindWorkload(const std::string& name, const Project& project) {
  for (const config::Workload& workload : project.workloads()) {
    if (AsWritten(workload).workload() == name) return &workload;
  }
  return nullptr;
}

SavedTrigger PrepareTrigger(const schedule::Trigger& trigger, const WrittenSchedule& source,
                            const config::Workload* workload) {
  const reports::CauseReport& finding = source.schedule.finding();
  SavedTrigger saved = {.trigger = trigger, .finding_id = finding.id()};
  if (finding.severity() == reports::CauseReport::warning) saved.severity = Severity::kWarning;
  saved.report.set_schedule_file(source.file);
  const auto unreached = [&](const std::string& reason) {
    saved.report.set_outcome(reports::TriggerReport::unreached);
    saved.report.set_reason(reason);
    return saved;
  };
  if (workload == nullptr) return unreached("the project has no workload " + trigger.workload());
  if (!HasStepsOf(trigger, *workload))
    return unreached("the steps of the workload " + trigger.workload() + " have changed");
  saved.trigger = ExpandedTrigger(trigger, workload->campaign);
  return saved;
}

absl::StatusOr<TriggersByWorkload> LoadRegressions(const Project& project,
                                                   const TryOptions& options) {
  TriggersByWorkload triggers;
  const std::string directory = RegressionDirectoryOf(options);
  std::error_code error;
  if (!options.example.empty() || !std::filesystem::exists(directory, error)) return triggers;
  ASSIGN_OR_RETURN(const std::vector<WrittenSchedule> regressions, ReadSchedules({directory}));
  for (const WrittenSchedule& regression : regressions) {
    if (regression.schedule.has_campaign()) {
      return base::UsageError(
          regression.file,
          ": is a whole schedule; convert it with `stopgap replay --save-regression`");
    }
    for (const schedule::Trigger& trigger : regression.schedule.triggers()) {
      const config::Workload* workload = FindWorkload(trigger.workload(), project);
      SavedTrigger saved = PrepareTrigger(trigger, regression, workload);
      const bool is_unselected = workload == nullptr && !options.workloads.empty();
      if (is_unselected || !options.flags.focus().empty())
        saved.report.set_outcome(reports::TriggerReport::skipped);
      if (workload == nullptr) workload = &project.workloads()[0];
      triggers[workload->campaign.name()].push_back(saved);
    }
  }
  return triggers;
}

}  // namespace try_
