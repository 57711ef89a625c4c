#include "try/try.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/merge.h"
#include "reports/result.h"
#include "try/project.h"
#include "try/publish.h"
#include "try/regressions.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/schedule_file.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/planner.h"
#include "try/search/recording.h"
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
  const RunResult& run = search.results()[cause.results[0]];
  schedule::Schedule schedule =
      RecordedScheduleOf(run.history, search.reference(), search.pool(), search.snapshots());
  schedule.set_harm(search.HarmIdOf(run.Leading()));
  HideSecrets(WithSecretsOf(search, environment), *schedule.mutable_runs());
  config::Campaign& campaign = *schedule.mutable_campaign();
  campaign = search.campaign();
  *schedule.mutable_arguments() = ArgumentsOf(options);
  RemoveKnownBugs(campaign);  // A replay shows them too.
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

bool HasReplayArguments(Result& result) {
  return absl::c_any_of(reports::FindingsOf(result), [](const reports::CauseReport* finding) {
    return !ReplayArgumentsIn(finding->schedule()).empty();
  });
}

}  // namespace

absl::StatusOr<int> RunTry(const TryOptions& options) {
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  ASSIGN_OR_RETURN(config::File file, LoadFile(options));
  const bool can_accept = !file.name.empty() && options.example.empty();
  if (!can_accept && !options.accept.empty())
    return base::UsageError("--accept needs a project file; write one with `stopgap init`");
  Tester tester(options);
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));
  Project& project = tester.project();
  ASSIGN_OR_RETURN(TriggersByWorkload regressions, LoadRegressions(project, options));
  tester.SetTriggers(std::move(regressions));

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
    return result;
  };
  ASSIGN_OR_RETURN(const std::vector<Result> results, tester.TestAll(explore));
  const Published published = Publish(results, {.outputs = options.outputs,
                                                .config = options.config,
                                                .files = &files,
                                                .is_verbose = options.is_verbose,
                                                .unused_rules = project.UnusedRules(results),
                                                .shard = tester.shard()});
  if (!options.accept.empty()) RETURN_IF_ERROR(project.Accept(published.all, options.accept));
  return published.exit_code;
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
