#include "try/commands/try.h"

#include <algorithm>
#include <set>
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
#include "try/commands/table.h"
#include "try/commands/tester.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/schedule_file.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/planner.h"
#include "try/search/selectors.h"

namespace try_ {
namespace {

using reports::Result;

using Trials = std::vector<std::unique_ptr<Trial>>;

// Returns the runs of one plan among the first `count` of `order`.
std::vector<size_t> RunsOfPlan(size_t plan, const std::vector<RunIndex>& order, size_t count) {
  std::vector<size_t> runs;
  for (size_t at = 0; at < std::min(count, order.size()); ++at) {
    if (order[at].plan == plan) runs.push_back(order[at].run);
  }
  return runs;
}

// Executes the reference runs of each workload, and plans the faults of those that succeed. Both
// happen in one turn, because each change of the workload takes a new set-up.
absl::StatusOr<Trials> PlanWorkloads(TriggersByWorkload regressions, const TryOptions& options,
                                     Tester& tester, TableMaker& table) {
  const std::vector<config::Workload>& workloads = tester.project().workloads();
  for (const config::Workload& workload : workloads)
    RETURN_IF_ERROR(table.RunWithDefaultSeed(workload));
  Trials trials;
  FocusUse focus;
  for (const config::Workload& workload : workloads) {
    ASSIGN_OR_RETURN(trials.emplace_back(),
                     tester.Open(workload, regressions[workload.campaign.name()]));
    Trial& trial = *trials.back();
    tester.RunReference(trial);
    focus.Add(workload.campaign, trial.reference.targets);
    if (trial.reference.status.ok()) {
      if (options.runs_max) {
        trial.reference.oracle->LimitExperiments(
            std::max<size_t>(*options.runs_max, workload.campaign.judging_runs_max()),
            trial.session.pool());
      }
      Plan plan(trial.reference, trial.session);
      table.Require(trial, plan);
      trial.executor.emplace(std::move(plan), trial.reference, trial.session);
      ClearProgress();
    }
    if (workloads.size() > 1) trial.session.pool().Suspend();
  }
  RETURN_IF_ERROR(focus.Check(tester.project().omits_workloads(), options.flags));
  return trials;
}

std::vector<Trial*> PlannedAmong(const Trials& trials) {
  std::vector<Trial*> planned;
  for (const auto& trial : trials) {
    if (trial->executor) planned.push_back(trial.get());
  }
  return planned;
}

// Appends the runs that no limit may leave out.
void AddRequiredRuns(const std::vector<Trial*>& planned, std::vector<RunIndex>& order) {
  for (size_t at = 0; at < planned.size(); ++at) {
    const std::set<size_t> selected(std::from_range, RunsOfPlan(at, order, order.size()));
    for (const size_t run : planned[at]->executor->plan().required()) {
      if (!selected.contains(run)) order.push_back({at, run});
    }
  }
}

// Queues the selected runs of all plans, prints their cost, and returns their order.
std::vector<RunIndex> QueueRuns(const std::vector<Trial*>& planned, const TryOptions& options,
                                Progress& progress) {
  std::vector<RatedPlan> rated;
  for (const Trial* trial : planned) rated.push_back(trial->executor->plan().rated());
  const bool is_limited = options.runs_max.has_value();
  std::vector<RunIndex> order = ExecutionOrder(rated, is_limited ? *options.runs_max : SIZE_MAX);
  AddRequiredRuns(planned, order);
  std::vector<PlanSummary> plans;
  for (size_t at = 0; at < planned.size(); ++at) {
    Trial& trial = *planned[at];
    Selection selection =
        SelectRuns(trial.executor->plan(),
                   {.indexes = RunsOfPlan(at, order, order.size()), .is_limited = is_limited},
                   trial.reference, trial.session);
    plans.push_back(selection.summary);
    trial.executor->Queue(std::move(selection));
    progress.Add(trial.session);
    if (options.is_verbose)
      base::Warn(progress.PrefixOf(trial.session) + "plan: " + plans.back().Text());
  }
  for (const std::string& line : CostOf(plans, !is_limited && options.shard.empty()))
    base::Warn(line);
  return order;
}

// Queues random walks instead of the plans, and prints their cost.
void QueueWalks(const Trials& trials, uint32_t count, Progress& progress) {
  std::vector<PlanSummary> plans;
  for (size_t at = 0; at < trials.size(); ++at) {
    Trial& trial = *trials[at];
    if (!trial.executor) continue;
    Selection selection = SelectWalks(count, at, trials.size(), trial.session);
    plans.push_back(selection.summary);
    trial.executor->Queue(std::move(selection));
    progress.Add(trial.session);
  }
  for (const std::string& line : CostOf(plans, /*may_shorten=*/false)) base::Warn(line);
}

// Executes ever longer prefixes of `order`, and leaves the last part to Finish. Following the order
// run by run would take a new set-up for most runs.
void TakeTurns(const std::vector<Trial*>& planned, const std::vector<RunIndex>& order) {
  if (planned.size() < 2) return;
  for (size_t count = kPullRequestRuns; count < order.size(); count *= 2) {
    for (size_t at = 0; at < planned.size(); ++at) {
      planned[at]->executor->RunFirst(RunsOfPlan(at, order, count).size());
      planned[at]->session.pool().Suspend();
    }
  }
  ClearProgress();
}

// Executes the remaining runs of a workload, releases its sandboxes, and returns its result.
Result Finish(std::unique_ptr<Trial> trial, const TryOptions& options, Tester& tester,
              const TableMaker& table) {
  tester.progress().Remove(trial->session);
  if (trial->untested) return *trial->untested;
  const Exploration exploration =
      trial->executor ? std::move(*trial->executor).Finish() : Unexplored(trial->session);
  ClearProgress();
  const SearchView search = {trial->session, trial->reference, exploration};
  std::vector<std::string> schedules;
  for (const Cause& cause : exploration.causes)
    schedules.push_back(ScheduleTextOf(search, cause, options));
  Result result = tester.Collect(search, schedules);
  table.AddDraft(*trial, exploration, result);
  // A finding has its own copy of the reference run, and a shard's files stay on its machine.
  if (result.campaign().lacks_evidence() && result.causes().empty() && !result.has_shard())
    result.mutable_campaign()->set_reference_file(tester.Save(search, reports::kNoEvidence));
  return result;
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
  FindingFiles files(options.schedule_dir);
  tester.progress().SaveBugsTo(files);
  if (project.workloads().size() > 1) tester.progress().NameWorkloads();

  ASSIGN_OR_RETURN(TableMaker table, TableMaker::Prepare(options, tester));
  ASSIGN_OR_RETURN(Trials trials, PlanWorkloads(std::move(regressions), options, tester, table));
  const std::vector<Trial*> planned = PlannedAmong(trials);
  if (options.walks) {
    QueueWalks(trials, *options.walks, tester.progress());
  } else {
    TakeTurns(planned, QueueRuns(planned, options, tester.progress()));
  }
  std::vector<Result> results;
  for (auto& trial : trials) results.push_back(Finish(std::move(trial), options, tester, table));

  const Published published = Publish(results, {.outputs = options.outputs,
                                                .config = options.config,
                                                .files = &files,
                                                .is_verbose = options.is_verbose,
                                                .unused_rules = project.UnusedRules(results),
                                                .shard = tester.shard()});
  if (!options.accept.empty()) RETURN_IF_ERROR(project.Accept(published.all, options.accept));
  return published.exit_code;
}

absl::StatusOr<int> FinishMerged(const reports::MergeOptions& options, Result merged) {
  std::vector<Result> results(merged.workloads().begin(), merged.workloads().end());
  if (results.empty()) results.push_back(std::move(merged));
  if (const std::string& output = options.outputs.table; !output.empty()) {
    RETURN_IF_ERROR(CheckTableFile(output));
    const reports::CampaignReport& first = results[0].campaign();
    if (!first.has_table_draft())
      return base::UsageError("--table: the shards have not made its runs; give them --table too");
    if (first.table_draft().omits_workloads() &&
        base::IsSameFile(first.table_draft().table_file(), output))
      return base::UsageError(output, " is the project's table, but the shards omit workloads");
  }
  if (std::any_of(results.begin(), results.end(), HasReplayArguments))
    base::Warn("the arguments of the replay commands come from the shards; read them before use");
  FindingFiles files(options.schedule_dir);
  return Publish(std::move(results), {.outputs = options.outputs, .files = &files}).exit_code;
}

}  // namespace try_
