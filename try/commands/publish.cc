#include "try/commands/publish.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "reports/render/colour.h"
#include "reports/render/details.h"
#include "reports/render/terminal.h"
#include "reports/result.h"
#include "try/commands/table.h"
#include "try/results/output.h"
#include "try/results/premises.h"
#include "try/results/result.h"
#include "try/results/schedule_file.h"
#include "try/results/screen.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/recording.h"
#include "try/search/redactor.h"

namespace try_ {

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

std::string ScheduleTextOf(const SearchView& search, const Cause& cause,
                           const TryOptions& options) {
  const RunResult& run = search.exploration.results[cause.results[0]];
  const std::optional<BrokenStep>& broken = search.reference.broken_step;
  const RunRecord& without_faults = broken ? *broken->run : *search.reference.run;
  schedule::Schedule schedule = RecordedScheduleOf(*run.run, without_faults, search.session.pool(),
                                                   search.session.snapshots());
  schedule.set_harm(HarmIdOf(run.Leading(), RedactorOf(search.session)));
  config::Campaign& campaign = *schedule.mutable_campaign();
  campaign = search.session.campaign();
  *schedule.mutable_arguments() = ArgumentsOf(options);
  campaign.clear_table();
  campaign.clear_table_fields();
  RemoveKnownBugs(campaign);  // A replay shows them too.
  return Output(search.session).TextOfSchedule(std::move(schedule));
}

Published Publish(std::vector<reports::Result> workloads, const PublishOptions& options) {
  const auto is_untested = [](const reports::Result& one) {
    return one.checks().empty() && !one.headline().empty();
  };
  const bool is_single = workloads.size() == 1;
  if (is_single && is_untested(workloads[0])) {
    reports::WriteFailure(options.outputs, reports::kTryCommand, workloads[0].headline());
    return {workloads[0], ExitCodeOf(workloads)};
  }
  if (is_single)
    workloads[0].mutable_rules()->Add(options.unused_rules.begin(), options.unused_rules.end());
  for (reports::Result& workload : workloads) {
    if (!is_untested(workload)) Conclude(workload);
  }
  reports::Result all =
      is_single ? workloads[0] : CombineWorkloads(workloads, options.unused_rules);
  // A shard lacks the runs of the others, and a replay has only those of its schedules.
  const bool is_whole_campaign = !options.shard && options.files != nullptr;
  const std::string vacuous = is_whole_campaign ? NameVacuousInvariants(all) : "";

  const std::string table =
      options.shard ? "" : ConcludeTable(workloads, options.outputs.table, all);

  std::string page = options.outputs.html;
  for (reports::CauseReport* finding : reports::FindingsOf(all)) {
    AddFindingToSchedule(*finding);
    if (options.files != nullptr) continue;
    finding->clear_shard();
  }
  if (options.files != nullptr) {
    options.files->SaveAll(all);
    if (page.empty()) page = options.files->SavePage(all);
  }
  const std::string report = page.empty() ? "" : absl::StrCat("report: ", page, "\n");
  std::string problems;
  for (const std::string& problem : all.problems()) absl::StrAppend(&problems, problem, "\n\n");
  const std::string triggers = TriggersText(all, options.config);
  if (options.is_verbose) {
    reports::Print(absl::StrCat(triggers, WorkloadsText(workloads), EditsText(all),
                                UnjudgedText(all), table, report, "\n",
                                reports::RenderTerminal(all)));
  } else {
    const std::string coverage = reports::CoverageLine(all.campaign());
    reports::Print(absl::StrCat(FindingsText(all), problems, triggers, WorkloadsText(workloads),
                                coverage, coverage.empty() ? "" : "\n", EditsText(all),
                                UnjudgedText(all), OmissionsText(workloads), vacuous, table, report,
                                "verdict: ", all.headline(), "\n"));
  }

  if (!options.shard) {
    reports::PrintAnnotations(all);
  } else if (!is_single) {
    (*all.mutable_shard() = *options.shard).set_interrupted(all.campaign().interrupted());
    all.mutable_workloads()->Assign(workloads.begin(), workloads.end());
  }
  const int code = ExitCodeOf(workloads);
  return {all, base::FinalExitCode(code == base::kExitOk ? ExitCodeOf({all}) : code,
                                   reports::WriteOutputs(options.outputs, all))};
}

}  // namespace try_
