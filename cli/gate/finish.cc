#include "cli/gate/finish.h"

#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/common/colour.h"
#include "cli/common/command.h"
#include "cli/gate/verdict.h"
#include "cli/gate/regressions.h"
#include "cli/report/gate_input.h"
#include "cli/gate/baseline.h"
#include "cli/common/schedule_directory.h"
#include "reports/causes.h"
#include "reports/tables/coverage.h"
#include "reports/result.h"
#include "reports/tables/properties.h"
#include "reports/tables/safety_state.h"
#include "reports/summarize.h"
#include "reports/render/terminal.h"

namespace cli {
namespace {

// Saves the schedule of each cause. One that cannot be written is printed instead.
void SaveSchedules(const std::string& folder, reports::GateReport& report) {
  RunFolder run(folder);
  for (reports::CauseReport& cause : *report.mutable_causes()) {
    cause.set_schedule_file(run.Save(absl::StrCat(cause.number(), ".schedule"), cause.schedule()));
    cause.set_replay(ReplayCommand(cause.schedule_file()));
  }
}

// Holds a whole gate to the checked-in documents, and to what has to be reached and written.
void HoldToTheWhole(reports::GateReport& report) {
  for (std::string& stale : StaleWritesPage(report)) report.add_stale(std::move(stale));
  for (std::string& problem : reports::SafetyStateProblems(report)) {
    report.add_record_problems(std::move(problem));
  }
  std::string drift =
      DriftFrom("gate/safety-state.md", reports::SafetyStateTable(), "safety-state");
  if (!drift.empty()) report.add_stale(std::move(drift));
  // A property whose test is gone has nothing that checks it any more.
  for (std::string& property : reports::UnprovedProperties(SourceOf)) {
    report.add_vacuous(std::move(property));
  }
}

// What was reached; only a whole gate has to reach everything. Nothing is known without a journal.
void Cover(reports::GateReport& report) {
  if (report.silent()) return;
  const absl::StatusOr<reports::Exemptions> exemptions = ReadExemptions();
  if (exemptions.ok()) {
    *report.mutable_coverage() = reports::CoverageOf(report, *exemptions);
  } else {
    report.add_stale(std::string(exemptions.status().message()));
  }
  if (!report.whole()) report.mutable_coverage()->clear_problems();
}

// Causes with everything about each of their steps, for the page.
void TellInDetail(reports::Outcome& outcome) {
  for (reports::CauseReport& cause : *outcome.mutable_causes()) {
    absl::StatusOr<model::Timeline> told = TimelineByThis(cause.schedule());
    if (told.ok()) *cause.mutable_timeline() = *std::move(told);
  }
  AddDefinitions(outcome);
}

void Print(const reports::GateReport& report) {
  std::string wrong;
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    wrong += reports::TerminalUnreached(scenario);
  }
  if (!wrong.empty()) wrong += "\n";
  wrong += reports::TerminalCauses(report, Program());
  if (!wrong.empty()) Say(absl::StrCat("\n", wrong));
  Say(reports::TerminalSummary(report));
}

}  // namespace

int EndGate(const Ending& ending, reports::GateReport& report) {
  report.set_version(reports::kReportVersion);
  reports::Total(report);
  // Part of a gate cannot be held to what the whole must have checked and seen.
  if (report.whole()) {
    HoldToTheWhole(report);
  } else {
    report.clear_vacuous();
  }
  Cover(report);
  if (!ending.is_part && !ending.is_of_some && !report.interrupted()) ReplayKept(report);
  const int code = Conclude(report);
  // Whoever puts the parts together needs every run.
  const std::string part = ending.is_part ? reports::ToJson(report) : "";
  reports::GatherCauses(reports::PromisesOf(SourceOf("docs/gate/properties.md")), report);
  if (!ending.against.empty()) CompareCauses(ending.against, report);
  SaveSchedules(ending.folder, report);
  Print(report);
  reports::Outcome outcome = reports::OutcomeOf(report);
  outcome.set_revision(Revision());
  outcome.set_program(Program());
  if (ending.outputs.has_page()) TellInDetail(outcome);
  const bool written =
      ending.outputs.Write(outcome, ending.is_part ? part : reports::ToJson(report),
                           /*annotates=*/!ending.is_part);
  // What was found is worth more than what could not be written.
  return written || code == kUnreadableWindow ? code : kWrongInput;
}

}  // namespace cli
