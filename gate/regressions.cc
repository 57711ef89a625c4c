#include "gate/regressions.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/command.h"
#include "base/files.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "gate/progress.h"
#include "gate/workers.h"
#include "model/catalog/assumptions.h"
#include "model/judge/properties.h"
#include "model/passes/prepare.h"
#include "model/scenarios/scenario.h"
#include "reports/gate/causes.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"

namespace gate {
namespace {

constexpr char kRegressionDirectory[] = "scenarios/regressions";
// In the working directory of a user of the archive.
constexpr char kOwnRegressionDirectory[] = "stopgap-gate-regressions";
constexpr char kExtension[] = ".schedule";

bool IsArchive() {
  std::error_code error;
  return std::filesystem::exists(base::Root() + "/THIRD_PARTY_NOTICES", error);
}

// Returns the path of a regression, or of their directory, from the name that reports give it.
std::string PathOfRegression(const std::string& name) {
  return name.starts_with(kOwnRegressionDirectory) ? name : absl::StrCat(base::Root(), "/", name);
}

bool WorksInsideArchive() {
  std::error_code error;
  const auto path = std::filesystem::relative(".", base::Root(), error);
  return IsArchive() && !error && *path.begin() != "..";
}

absl::Status AddRegressionsIn(const char* name, std::vector<reports::RegressionReport>& all) {
  const std::string directory = PathOfRegression(name);
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() != kExtension) continue;
    reports::RegressionReport& regression = all.emplace_back();
    regression.set_file(absl::StrCat(name, "/", at->path().filename().string()));
    // The replay reports a file that cannot be read.
    regression.set_sha256(base::Sha256Hex(base::ReadFile(at->path()).value_or("")));
    regression.set_verdict(reports::kUndecided);
  }
  if (!error || error == std::errc::no_such_file_or_directory) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(directory, ": ", error.message()));
}

// Returns the violations of a replay, in the form of those that a search finds.
reports::ScenarioReport FailureOf(const std::string& path, const model::ReplayResult& replayed) {
  model::CheckResult result;
  result.scenario = path;
  result.path = path;
  result.design = replayed.recorded.design;
  for (const model::Property property : replayed.violated) {
    result.violations.push_back(
        {.property = property,
         .text = MessageOf(property, replayed.timeline),
         .faults = static_cast<uint32_t>(reports::FaultsIn(replayed.timeline).size()),
         .schedule = replayed.recorded,
         .timeline = replayed.timeline});
  }
  reports::ScenarioReport failure = reports::Summarize(result);
  failure.set_covers("one schedule");
  return failure;
}

bool HasEarlierFile(const reports::RegressionReport& a, const reports::RegressionReport& b) {
  return a.file() < b.file();
}

// Runs in a worker. `caches` serve the schedules of the current design without options.
reports::RegressionReport ReplayRegression(reports::RegressionReport regression,
                                           const std::shared_ptr<model::Caches>& caches) {
  regression.set_verdict(VerdictName(model::ReplayResult::Outcome::kDiverged));
  const absl::StatusOr<engine::ScheduleFile> file =
      engine::LoadSchedule(PathOfRegression(regression.file()));
  if (!file.ok()) {
    regression.set_text(std::string(file.status().message()));
    return regression;
  }
  // Shifts would take minutes in all, and the search tries the scenarios' faults at every point.
  model::ReplayRequest request = {.step = std::nullopt, .shifts_steps = false};
  const bool fits_the_caches =
      file->schedule.design == reports::kCurrentDesign && file->schedule.options.empty();
  if (fits_the_caches) request.caches = caches;
  const absl::StatusOr<model::LoadedScenario> scenario = ScenarioOf(*file);
  const absl::StatusOr<model::ReplayResult> result =
      scenario.ok() ? model::ReplaySchedule(*scenario, *file, request) : scenario.status();
  if (!result.ok()) {
    regression.set_text(std::string(result.status().message()));
    return regression;
  }
  regression.set_verdict(VerdictName(result->outcome));
  regression.set_text(Conclusion(*file, *result));
  if (result->outcome == model::ReplayResult::Outcome::kDiverged) {
    absl::StrAppend(regression.mutable_text(),
                    "; if the remaining steps still test its bug, run ./stopgap replay ",
                    regression.file(), " --save-regression ",
                    std::filesystem::path(regression.file()).stem().string());
  }
  *regression.mutable_changes() = reports::ChangesOf(result->deviations);
  if (result->outcome == model::ReplayResult::Outcome::kViolated && !result->violated.empty())
    *regression.mutable_failure() = FailureOf(regression.file(), *result);
  return regression;
}

std::string OutcomeText(const engine::ScheduleFile& file, const model::ReplayResult& result) {
  const std::string claimed =
      result.claimed ? std::string(model::InfoOf(*result.claimed).name) : "every property";
  std::vector<absl::string_view> admitted, holes;
  for (const model::KnownWindow window : result.known_windows)
    (model::InfoOf(window).is_hole ? holes : admitted).push_back(model::InfoOf(window).name);
  if (result.outcome == model::ReplayResult::Outcome::kHolds && !admitted.empty()) {
    return absl::StrCat("admitted by the ", file.schedule.design,
                        " design: ", absl::StrJoin(admitted, ", "));
  }
  if (result.outcome == model::ReplayResult::Outcome::kHolds) {
    for (const auto& [excuse, step] : result.excused) {
      if (result.claimed && excuse.property != *result.claimed) continue;
      return absl::StrCat("excused: the run breaks the assumption ",
                          model::InfoOf(excuse.assumption).name);
    }
    return absl::StrCat("holds now: ", claimed,
                        result.claimed ? ", which this schedule was saved for" : "");
  }
  if (result.outcome == model::ReplayResult::Outcome::kDiverged) {
    return absl::StrCat("diverged at step ", result.divergence->entry, " (", file.file, ":",
                        file.entry_lines[result.divergence->entry], "): ", result.divergence->text,
                        "; in the steps that could be replayed, ", claimed, " holds");
  }
  std::vector<std::string> violated;
  for (const model::Property property : result.violated) {
    violated.emplace_back(model::InfoOf(property).name);
  }
  for (const absl::string_view hole : holes)
    violated.push_back(absl::StrCat("the known hole ", hole));
  return absl::StrCat("violated: ", absl::StrJoin(violated, ", "));
}

size_t StepsWithFaults(const engine::Path& path) {
  return absl::c_count_if(path.entries, [](const auto& entry) { return entry.HasFaults(); });
}

}  // namespace

std::string Conclusion(const engine::ScheduleFile& file, const model::ReplayResult& result) {
  std::string text = OutcomeText(file, result);
  if (result.shift) {
    const auto [step, passes] = *result.shift;
    return absl::StrCat(text, "; the saved steps do no harm, so the replay has moved step ", step,
                        passes > 0 ? " later" : " earlier", " by ", std::abs(passes),
                        std::abs(passes) == 1 ? " pass" : " passes");
  }
  if (!result.substitution) return text;
  const auto [step, offered, was_gone] = *result.substitution;
  const bool holds = result.outcome == model::ReplayResult::Outcome::kHolds;
  return absl::StrCat(text, "; the saved fault of step ", step,
                      was_gone ? " no longer fits" : " does no harm", ", so the replay ",
                      holds
                          ? absl::StrCat("has tried all faults of that kind there (", offered, ")")
                          : "has tried other variants of that step, and shows one that fails");
}

std::string MessageOf(model::Property property, const engine::Timeline& timeline) {
  auto violations = timeline.violations();
  for (const engine::TimelineStep& step : timeline.steps()) violations.MergeFrom(step.violations());
  for (const engine::PropertyViolation& violation : violations) {
    if (violation.property() == model::InfoOf(property).name) return violation.text();
  }
  return timeline.cycle().text();
}

const char* VerdictName(model::ReplayResult::Outcome outcome) {
  switch (outcome) {
    case model::ReplayResult::Outcome::kHolds:
      return reports::kHolds;
    case model::ReplayResult::Outcome::kViolated:
      return reports::kViolated;
    case model::ReplayResult::Outcome::kDiverged:
      break;
  }
  return reports::kDiverged;
}

std::string RegressionFileNamed(const std::string& name) {
  return absl::StrCat(IsArchive() ? kOwnRegressionDirectory : kRegressionDirectory, "/", name,
                      kExtension);
}

absl::Status SaveRegression(const std::string& name, const engine::ScheduleFile& from,
                            const model::LoadedScenario& scenario,
                            const model::ReplayResult& result) {
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--save-regression: expected lowercase letters, digits and hyphens, got ", name));
  }
  if (WorksInsideArchive()) {
    return absl::FailedPreconditionError(
        "--save-regression: an upgrade replaces this directory; run the command in your own");
  }
  const std::string file = PathOfRegression(RegressionFileNamed(name));
  const bool rerecords = base::IsSameFile(file, from.file);
  if (result.outcome == model::ReplayResult::Outcome::kViolated) {
    return absl::FailedPreconditionError("cannot save a regression that still violates a property");
  }
  // A diverged trace may no longer test anything, so accept it only as a deliberate re-recording.
  if (result.outcome == model::ReplayResult::Outcome::kDiverged &&
      (!rerecords || result.recorded.path.entries.empty())) {
    return absl::FailedPreconditionError(
        "cannot save a regression that diverges from its schedule");
  }
  std::error_code error;
  if (!rerecords && std::filesystem::exists(file, error)) {
    return absl::AlreadyExistsError(absl::StrCat(file, ": already exists"));
  }
  engine::Schedule schedule = result.recorded;
  // One substitute would test less than all of them, which each replay of the saved fault tries.
  if (const auto& substitution = result.substitution)
    schedule.path.entries[substitution->step] = from.schedule.path.entries[substitution->step];
  constexpr char kRemedy[] = "; undo the fix, and let the gate find a new schedule";
  if (StepsWithFaults(schedule.path) < StepsWithFaults(from.schedule.path)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot save the regression, because a step with a fault could not be replayed", kRemedy));
  }
  // A schedule does not tell whether a step is a fault as a whole. Only its replay elsewhere does.
  for (const size_t skipped : result.skipped) {
    const std::string& label = from.schedule.path.entries[skipped].step;
    const auto is_ordinary = [&](const engine::TimelineStep& step) {
      return step.step() == label && step.faults().empty();
    };
    if (std::ranges::any_of(result.timeline.steps(), is_ordinary)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("cannot save the regression, because step ", skipped, " (", label,
                     ") could not be replayed, and may be a fault", kRemedy));
  }
  const bool is_outside_checkout = std::filesystem::path(scenario.path).is_absolute();
  if (is_outside_checkout) {
    const std::string text = model::FormatScenario(*scenario.scenario);
    ASSIGN_OR_RETURN(const model::LoadedScenario copy,
                     model::ScenarioFromLines(name, absl::StrSplit(text, '\n', absl::SkipEmpty())));
    schedule.scenario = copy.path;
    schedule.scenario_sha256 = copy.sha256;
    schedule.scenario_lines = copy.lines;
  }
  return base::WriteFile(file, engine::FormatSchedule(schedule));
}

absl::StatusOr<std::vector<reports::RegressionReport>> ListRegressions() {
  std::vector<reports::RegressionReport> regressions;
  RETURN_IF_ERROR(AddRegressionsIn(kRegressionDirectory, regressions));
  if (IsArchive()) RETURN_IF_ERROR(AddRegressionsIn(kOwnRegressionDirectory, regressions));
  absl::c_sort(regressions, HasEarlierFile);
  return regressions;
}

void ReplayRegressions(const ExploreRequest& request, reports::GateReport& report) {
  model::PrepareTypes();                                              // Once, before forking.
  const std::shared_ptr<model::Caches> caches = model::MakeCaches();  // Each worker fills its copy.
  std::vector<Task> tasks;
  for (const reports::RegressionReport& regression : report.regressions()) {
    tasks.push_back(
        [regression, &caches] { return ReplayRegression(regression, caches).SerializeAsString(); });
  }
  size_t done = 0;
  const auto take = [&](size_t task, const std::optional<std::string>& bytes) {
    // A signal to the process group also ends the workers.
    if (request.IsInterrupted()) return false;
    reports::RegressionReport& regression = *report.mutable_regressions(static_cast<int>(task));
    if (reports::RegressionReport replayed; bytes && replayed.ParseFromString(*bytes)) {
      regression = std::move(replayed);
    } else {
      regression.set_text("the worker process exited unexpectedly");
    }
    if (!request.quiet && regression.verdict() == reports::kViolated) {
      ShowProgress(request, "");
      base::Warn(absl::StrCat(regression.file(), ": ", regression.text()));
    }
    ++done;
    ShowProgress(request, absl::StrCat(done, " of ", tasks.size(), " regressions"));
    return true;
  };
  ProgressLog log(tasks.size(), "regressions", absl::Now());
  const auto keep_going = [&] {
    if (!request.quiet) log.Print(done);
    return !request.IsInterrupted() && absl::Now() < request.deadline;
  };
  RunTasks(tasks, request.parallel, take, keep_going, kWorkerBytes);
  ShowProgress(request, "");

  for (reports::RegressionReport& regression : *report.mutable_regressions()) {
    if (!regression.text().empty()) continue;
    regression.set_text(request.IsInterrupted() ? "not replayed: the run was interrupted"
                                                : "not replayed within the time limit");
  }
}

absl::Status AddMissingRegressions(reports::GateReport& merged) {
  ASSIGN_OR_RETURN(std::vector<reports::RegressionReport> expected, ListRegressions());
  for (reports::RegressionReport& regression : expected) {
    const auto is_its_result = [&](const reports::RegressionReport& result) {
      return result.file() == regression.file() && result.sha256() == regression.sha256();
    };
    if (absl::c_any_of(merged.regressions(), is_its_result)) continue;
    regression.set_text("no shard has replayed this version of the file");
    *merged.add_regressions() = std::move(regression);
  }
  absl::c_stable_sort(*merged.mutable_regressions(), HasEarlierFile);
  return absl::OkStatus();
}

}  // namespace gate
