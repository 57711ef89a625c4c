#include "try/commands/try.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/merge.h"
#include "reports/result.h"
#include "try/commands/project.h"
#include "try/commands/publish.h"
#include "try/commands/regressions.h"
#include "try/commands/tester.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/schedule_file.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/planner.h"
#include "try/search/recording.h"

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
std::string ScheduleTextOf(const SearchView& search, const Cause& cause, const Output& output,
                           const TryOptions& options) {
  const RunResult& run = search.exploration.results[cause.results[0]];
  schedule::Schedule schedule = RecordedScheduleOf(
      run.history, *search.reference.run, search.session.pool(), search.session.snapshots());
  schedule.set_harm(HarmIdOf(run.Leading(), search.session));
  config::Campaign& campaign = *schedule.mutable_campaign();
  campaign = search.session.campaign();
  *schedule.mutable_arguments() = ArgumentsOf(options);
  RemoveKnownBugs(campaign);  // A replay shows them too.
  return output.TextOfSchedule(std::move(schedule));
}

// Returns the complete schedule of the only cause of a search.
std::string ScheduleOfOnlyBug(const SearchView& search, const Output& output,
                              const TryOptions& options) {
  const Cause& cause = search.exploration.causes.at(0);
  reports::CauseReport finding = output.FindingOf(search, cause);
  finding.set_schedule(ScheduleTextOf(search, cause, output, options));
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
  tester.SaveBugsWith([&](const SearchView& search, const Output& output) {
    return files.SaveEarly(ScheduleOfOnlyBug(search, output, options), search.session);
  });
  const auto report = [&](const SearchView& search, const Output& output) {
    std::vector<std::string> schedules;
    for (const Cause& cause : search.exploration.causes)
      schedules.push_back(ScheduleTextOf(search, cause, output, options));
    Result result = tester.Collect(search, output, schedules);
    // A finding has its own copy of the reference run, and a shard's files stay on its machine.
    if (result.campaign().lacks_evidence() && result.causes().empty() && !result.has_shard()) {
      result.mutable_campaign()->set_reference_file(
          tester.Save(search, output, reports::kNoEvidence));
    }
    return result;
  };
  ASSIGN_OR_RETURN(const std::vector<Result> results, tester.TestAll(report));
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
