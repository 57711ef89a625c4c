#include "gate/finish.h"

#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "engine/schedule.h"
#include "gate/documents.h"
#include "gate/explore.h"
#include "gate/follow_up.h"
#include "gate/order.h"
#include "gate/regressions.h"
#include "gate/swarm.h"
#include "gate/table.h"
#include "gate/verdict.h"
#include "gate/workers.h"
#include "model/search/replay.h"
#include "reports/gate/causes.h"
#include "reports/gate/result.h"
#include "reports/gate/summarize.h"
#include "reports/render/colour.h"
#include "reports/render/gate_text.h"
#include "reports/render/outputs.h"
#include "reports/render/schedule_directory.h"
#include "reports/result.h"
#include "reports/tables/coverage.h"
#include "reports/tables/promises.h"
#include "reports/tables/properties.h"
#include "reports/tables/safety_state.h"

namespace gate {
namespace {

// Saves the schedule of each known window and cause. A cause's is printed if it cannot be saved.
void SaveSchedules(const std::string& directory, reports::GateReport& report) {
  reports::ScheduleDirectory run(directory);
  for (auto* windows : {report.mutable_admitted(), report.mutable_holes()}) {
    for (reports::KnownWindowReport& window : *windows) {
      if (window.schedule().empty()) continue;
      window.set_replay(
          base::ReplayCommand(run.Save(window.name() + ".schedule", window.schedule())));
    }
  }
  for (reports::CauseReport& cause : *report.mutable_causes()) {
    cause.set_schedule_file(run.Save(absl::StrCat(cause.number(), ".schedule"), cause.schedule()));
    cause.set_replay(base::ReplayCommand(cause.schedule_file()));
    if (!cause.replay().empty() && !base::ChangedSince().empty())
      cause.set_blame(absl::StrCat(cause.replay(), " --blame ", base::ChangedSince()));
    cause.set_explain(absl::StrCat(base::Program(), " explain ", cause.property()));
    for (reports::CauseReport::OtherHarm& harm : *cause.mutable_other_harms()) {
      const std::string name = absl::StrCat(cause.number(), "-", harm.property(), ".schedule");
      harm.set_schedule_file(run.Save(name, harm.schedule()));
    }
  }
}

// Runs the checks that need every scenario: documents, safety records and cited tests.
void CheckFullRun(reports::GateReport& report) {
  for (std::string& stale : StaleReferencePages()) report.add_stale(std::move(stale));
  for (std::string& problem : reports::SafetyStateProblems(report)) {
    report.add_record_problems(std::move(problem));
  }
  // A property whose unit test is missing is unchecked.
  for (std::string& property : reports::UnprovedProperties(SourceOf)) {
    report.add_vacuous(std::move(property));
  }
}

bool IsSearchComplete(const reports::GateReport& report) {
  const auto is_cut_short = [&](const reports::ScenarioReport& scenario) {
    const bool has_timed_out = scenario.covers() == reports::kTimedOut;  // Even after a violation.
    return has_timed_out || reports::IsIncomplete(scenario, report);
  };
  return !report.interrupted() && absl::c_none_of(report.scenarios(), is_cut_short);
}

bool DerivesTheTable(const reports::Shard& shard) {
  return shard.whole() && shard.number() == shard.count();
}

bool HasWalks(const reports::GateReport& report) {
  return absl::c_any_of(report.scenarios(), [](const auto& one) { return one.has_walks(); });
}

// Adds coverage, which walks do not record. Gaps are errors only in a run of all scenarios.
void AddCoverage(reports::GateReport& report) {
  if (HasWalks(report)) return;
  *report.mutable_coverage() = reports::CoverageOf(report);
  if (!report.whole()) return report.mutable_coverage()->clear_problems();
  for (std::string& problem : reports::UnprovedPromises(report, SourceOf))
    report.mutable_coverage()->add_problems(std::move(problem));
}

// Lists the checks of a full gate that the run has not made.
void AddChecksLeftOut(reports::GateReport& report) {
  report.clear_checks_left_out();
  if (report.filtered() || report.quick() || report.regressions_skipped() > 0)
    report.add_checks_left_out("the regressions");
  if (!report.whole()) report.add_checks_left_out("the durable-write table");
  if (!report.whole()) report.add_checks_left_out("the generated pages");
  if (!report.whole()) report.add_checks_left_out("coverage");
  const bool has_other_design =
      absl::c_any_of(report.scenarios(), [](const reports::ScenarioReport& scenario) {
        return scenario.error().empty() && scenario.design() != reports::kCurrentDesign;
      });
  if (has_other_design) report.add_checks_left_out("the content of writes");
  if (has_other_design || HasWalks(report)) report.add_checks_left_out("lost writes");
}

// Replays the text of a schedule. Errors: the schedule or its scenario is invalid.
absl::StatusOr<engine::Timeline> DetailedTimeline(const std::string& schedule) {
  ASSIGN_OR_RETURN(const engine::ScheduleFile file, engine::ParseSchedule(schedule, "schedule"));
  ASSIGN_OR_RETURN(const model::LoadedScenario scenario, ScenarioOf(file));
  ASSIGN_OR_RETURN(model::ReplayResult result,
                   model::ReplaySchedule(scenario, file, {.step = std::nullopt, .detailed = true}));
  return std::move(result.timeline);
}

// Returns `result` with the detailed timelines and definitions that the HTML report displays.
reports::Result WithHtmlDetails(reports::Result result) {
  for (reports::CauseReport& cause : *result.mutable_causes()) {
    absl::StatusOr<engine::Timeline> timeline = DetailedTimeline(cause.schedule());
    if (!timeline.ok()) continue;
    reports::AssignRoles(cause.property(), *timeline);
    *cause.mutable_timeline() = *std::move(timeline);
  }
  AddDefinitions(result);
  return result;
}

// Returns InvalidArgument unless `report` has exactly the scenarios in scenarios/.
absl::Status CheckHasEveryScenario(const reports::GateReport& report) {
  ASSIGN_OR_RETURN(const std::vector<model::LoadedScenario> scenarios, ScenariosNamed({}));
  std::set<std::string> names;
  for (const reports::ScenarioReport& found : report.scenarios()) names.insert(found.scenario());
  for (const model::LoadedScenario& scenario : scenarios) {
    if (names.erase(scenario.name) == 0)
      return base::UsageError("there is no result for the scenario ", scenario.name);
  }
  if (!names.empty()) return base::UsageError(*names.begin(), " is not in scenarios/");
  return absl::OkStatus();
}

}  // namespace

int FinishGate(const FinishOptions& options, reports::GateReport report) {
  reports::Total(report);
  const bool needs_table = options.shard ? DerivesTheTable(*options.shard) : report.whole();
  if (needs_table && IsSearchComplete(report) && !report.has_table_check())
    PrepareTableCheck(options.parallel, options.keep_going, report);
  // A search that a limit has cut short cannot pass, and its gaps in coverage mean nothing.
  if (!IsSearchComplete(report)) report.set_whole(false);
  if (report.whole()) {
    CheckTable(report);
    CheckFullRun(report);
  } else {
    report.clear_vacuous();
  }
  AddCoverage(report);
  AddChecksLeftOut(report);
  const int code = Conclude(report);
  const std::string order_text = options.writes_order ? OrderText(report) : "";
  for (reports::ScenarioReport& scenario : *report.mutable_scenarios()) scenario.clear_work();
  // `merge` needs the trace of every violation, and GatherCauses discards most of them.
  std::optional<reports::GateReport> shard;
  if (options.shard) shard = report;
  for (reports::ScenarioReport& scenario : *report.mutable_scenarios())
    scenario.clear_table_observations();
  report.clear_table_check();
  reports::GatherCauses(report);
  SaveSchedules(options.schedule_dir, report);

  reports::Result result = reports::ResultOf(report);
  for (std::string& note : reports::NotesOnLimits(report)) result.add_notes(std::move(note));
  result.set_revision(base::Revision());
  if (shard) (*result.mutable_shard() = *options.shard).set_interrupted(report.interrupted());
  if (options.verbose) reports::Print("\n" + reports::PropertiesText(report));
  if (options.verbose && report.has_coverage())
    reports::Print("\n" + reports::CoverageText(report.coverage()));
  reports::Print(reports::GateText(result, {.verbose = options.verbose}));
  if (shard) {
    *result.mutable_gate() = *std::move(shard);
  } else {
    reports::PrintAnnotations(result);
  }
  const reports::Result page =
      options.outputs.html.empty() ? reports::Result() : WithHtmlDetails(result);
  bool is_written = reports::WriteOutputs(options.outputs, result, &page);
  if (options.writes_order && report.whole()) {
    const absl::Status order = base::WriteFile(OrderPath(), order_text);
    if (!order.ok()) base::Warn(order.message());
    is_written &= order.ok();
  }
  return base::FinalExitCode(code, is_written);
}

absl::StatusOr<int> FinishMerged(const reports::MergeOptions& options, reports::GateReport merged) {
  if (!reports::HasThisBuildsProperties(merged))
    return base::UsageError("the shards were written by a build that checks different properties");
  if (merged.whole()) RETURN_IF_ERROR(CheckHasEveryScenario(merged));
  if (!merged.filtered() && !merged.quick()) RETURN_IF_ERROR(AddMissingRegressions(merged));
  merged.clear_coverage();
  JoinSwarm(merged);
  ExploreRequest request;
  request.parallel = options.parallel.value_or(DefaultWorkers());
  request.interrupted = base::InstallInterruptHandler();
  if (merged.leaves_walks_to_merge()) WalkToHarm(request, merged);
  merged.clear_leaves_walks_to_merge();
  merged.set_interrupted(request.IsInterrupted());
  return FinishGate({.schedule_dir = options.schedule_dir,
                     .outputs = options.outputs,
                     .parallel = request.parallel,
                     .keep_going = [&] { return !request.IsInterrupted(); }},
                    std::move(merged));
}

}  // namespace gate
