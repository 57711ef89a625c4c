#include "try/try.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/merge.h"
#include "reports/result.h"
#include "try/pause.h"
#include "try/project.h"
#include "try/publish.h"
#include "try/replay_settings.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/schedule_file.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/planner.h"
#include "try/search/recording.h"
#include "try/search/timeline.h"
#include "try/tester.h"

namespace try_ {
namespace {

using reports::Result;

schedule::Arguments ArgumentsOf(const TryOptions& options) {
  schedule::Arguments arguments;
  arguments.set_config(options.config);
  arguments.set_example(options.example);
  *arguments.mutable_crds() = options.flags.crds();
  *arguments.mutable_apply() = options.flags.apply();
  *arguments.mutable_env() = options.flags.env();
  arguments.mutable_command()->Assign(options.command.begin(), options.command.end());
  return arguments;
}

// Returns the text of the schedule of a cause's history. Publish adds the finding.
std::string ScheduleTextOf(Search& search, const Cause& cause, const Environment& environment,
                           const TryOptions& options) {
  const History& history = search.results()[cause.results[0]].history;
  schedule::Schedule schedule =
      RecordedScheduleOf(history, search.reference(), search.pool(), search.snapshots());
  config::Campaign& campaign = *schedule.mutable_campaign();
  campaign = search.campaign();
  *schedule.mutable_arguments() = ArgumentsOf(options);
  // A replay shows known bugs too.
  for (int at = campaign.rules_size(); at-- > 0;) {
    const config::Rule& rule = campaign.rules(at);
    if (IsForKnownBug(rule) && ActionOf(rule) == Action::kIgnore)
      campaign.mutable_rules()->DeleteSubrange(at, 1);
  }
  return FormatSchedule(std::move(schedule), environment);
}

// Returns the complete schedule of the last result of a search, which must show a bug.
std::string ScheduleOfLastBug(Search& search, const Environment& environment,
                              const TryOptions& options) {
  const Cause cause = {.results = {search.results().size() - 1},
                       .roots = search.results().back().roots};
  reports::CauseReport finding = DescriptionOf(search, cause, WithSecretsOf(search, environment));
  finding.set_schedule(ScheduleTextOf(search, cause, environment, options));
  AddFindingToSchedule(finding);
  return finding.schedule();
}

// Executes a schedule's recording. If every request and response is the same, so is the finding.
// Errors: as Search::Repeat.
absl::StatusOr<Result> RepeatExactly(const ReplaySettings& settings, Search& search,
                                     const Environment& environment) {
  const ScheduleFile& file = settings.saved;
  if (!settings.difference.empty()) return absl::FailedPreconditionError(settings.difference);
  if (file.is_edited || !file.schedule.has_finding())
    return absl::FailedPreconditionError("the schedule has been edited since it was recorded");
  if (!search.opened().virtual_clock())
    return absl::FailedPreconditionError("a replay in real time cannot be exact");
  RETURN_IF_ERROR(search.Repeat(file.schedule));
  const RunResult& run = search.results()[0];
  Result result = reports::NewResult(reports::kTryCommand);
  result.set_revision(base::Revision());
  result.mutable_campaign()->set_virtual_clock(true);
  result.mutable_campaign()->add_limits("reproduced exactly");
  reports::Check& check = *result.add_checks();
  check.set_group(reports::kControllerGroup);
  check.set_name(Describe(run.history));
  check.set_status(reports::Check::passed);
  reports::CauseReport finding = file.schedule.finding();
  finding.set_number(1);
  finding.add_seen_in(check.name());
  *finding.mutable_timeline() = TimelineOf(run, search.snapshots());
  const bool is_warning = finding.severity() == reports::CauseReport::warning;
  *(is_warning ? result.add_warnings() : result.add_causes()) = finding;
  WithSecretsOf(search, environment).RedactFields(result);
  return result;
}

bool HasReplayArguments(Result& result) {
  return absl::c_any_of(reports::FindingsOf(result), [](const reports::CauseReport* finding) {
    return !ReplayArgumentsIn(finding->schedule()).empty();
  });
}

}  // namespace

absl::StatusOr<int> RunTry(const TryOptions& options) {
  if (!options.table.empty()) RETURN_IF_ERROR(base::CheckWritableFile(options.table));
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  ASSIGN_OR_RETURN(config::File file, LoadFile(options));
  const bool can_accept = !file.name.empty() && options.example.empty();
  if (!can_accept && !options.accept.empty())
    return base::UsageError("--accept needs a project file; write one with `stopgap init`");
  Tester tester(options);
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));
  Project& project = tester.project();
  const bool is_single = project.workloads().size() == 1;
  bool has_tables = true;

  FindingFiles files(options.schedule_dir);
  tester.SaveBugsWith([&](Search& search, const Environment& environment) {
    return files.SaveEarly(ScheduleOfLastBug(search, environment, options), search);
  });
  const auto explore = [&](Search& search, const Environment& environment) {
    std::vector<std::string> schedules;
    if (search.has_begun()) search.Explore();
    ClearProgress();
    for (const Cause& cause : search.causes())
      schedules.push_back(ScheduleTextOf(search, cause, environment, options));
    Result result = tester.Collect(search, environment, schedules);
    // A finding has its own copy of the reference run, and a shard's files stay on its machine.
    if (result.campaign().lacks_evidence() && result.causes().empty() && !result.has_shard()) {
      result.mutable_campaign()->set_reference_file(
          tester.Save(search, environment, reports::kNoEvidence));
    }
    if (std::filesystem::path table = options.table; !table.empty() && search.has_begun()) {
      if (!is_single) table.replace_extension(result.workload() + table.extension().string());
      has_tables &= reports::WriteOrWarn(table, environment.Redact(WriteTable(search)));
    }
    return result;
  };
  ASSIGN_OR_RETURN(const std::vector<Result> results, tester.TestAll(explore));
  const Published published = Publish(results, {.outputs = options.outputs,
                                                .files = &files,
                                                .is_verbose = options.is_verbose,
                                                .unused_rules = project.UnusedRules(results),
                                                .shard = tester.shard()});
  if (!options.accept.empty()) RETURN_IF_ERROR(project.Accept(published.all, options.accept));
  return base::FinalExitCode(published.exit_code, has_tables);
}

absl::StatusOr<int> ReplayTry(const ReplayOptions& replay) {
  const TryOptions& options = replay.test;
  const std::optional<uint32_t> pause_at = replay.pause_at;
  Tester tester(options);
  ASSIGN_OR_RETURN(const ReplaySettings settings, PrepareReplay(replay, tester));
  std::optional<int> code;
  const auto publish = [&](Result result, Search& search,
                           const Environment& environment) -> absl::StatusOr<Result> {
    if (!search.results().empty()) PrintHistory(search.results().back(), search, environment);
    // Before a pause, which lasts until Ctrl-C.
    code = Publish({result}, {.outputs = options.outputs}).exit_code;
    if (pause_at && !search.results().empty())
      RETURN_IF_ERROR(PauseAt(*pause_at, search.results().back().history, environment, search));
    return result;
  };
  const auto repeat = [&](Search& search,
                          const Environment& environment) -> std::optional<absl::StatusOr<Result>> {
    absl::StatusOr<Result> result = RepeatExactly(settings, search, environment);
    ClearProgress();
    if (!result.ok()) base::Warn(environment.Redact(std::string(result.status().message())));
    // A page compares the run with the reference run.
    if (!result.ok() || !options.outputs.html.empty()) return std::nullopt;
    return publish(*std::move(result), search, environment);
  };
  const auto follow = [&](Search& search,
                          const Environment& environment) -> absl::StatusOr<Result> {
    const absl::StatusOr<uint32_t> seeds =
        search.has_begun() ? search.Replay(settings.saved.schedule) : 0;
    ClearProgress();
    if (!seeds.ok()) {
      return absl::Status(seeds.status().code(),
                          environment.Redact(std::string(seeds.status().message())));
    }
    Result result = tester.Collect(search, environment, /*schedules=*/{});
    if (*seeds > 0 && search.causes().empty() && search.success().IsProven()) {
      result.mutable_campaign()->add_limits(
          absl::StrCat("the finding is gone with ", reports::Plural(*seeds, "seed")));
    }
    if (!settings.difference.empty()) result.mutable_campaign()->add_limits(settings.difference);
    return publish(std::move(result), search, environment);
  };
  ASSIGN_OR_RETURN(const Result result, tester.Test(settings.workload, follow, repeat));
  return code.value_or(ExitCodeOf({result}));
}

int FinishMerged(const reports::MergeOptions& options, Result merged) {
  std::vector<Result> results(merged.workloads().begin(), merged.workloads().end());
  if (results.empty()) results.push_back(std::move(merged));
  if (std::any_of(results.begin(), results.end(), HasReplayArguments))
    base::Warn("the arguments of the replay commands come from the shards; read them before use");
  FindingFiles files(options.schedule_dir);
  return Publish(std::move(results), {.outputs = options.outputs, .files = &files}).exit_code;
}

}  // namespace try_
