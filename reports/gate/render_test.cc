// Tests of the output formats.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "reports/gate/causes.h"
#include "reports/gate/result.h"
#include "reports/gate/summarize.h"
#include "reports/render/ci.h"
#include "reports/render/gate_text.h"
#include "reports/render/json.h"
#include "reports/render/page.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"
#include "reports/result.h"
#include "reports/tables/coverage.h"
#include "reports/test_util.h"

namespace reports {
namespace {

// Returns the verdict line of a gate whose scenarios have the given verdicts.
std::string VerdictLine(const std::string& verdict, const std::vector<std::string>& scenarios) {
  GateReport report;
  report.set_verdict(verdict);
  for (const std::string& one : scenarios) report.add_scenarios()->set_verdict(one);
  const std::string summary = GateText(ResultOf(report));
  return summary.substr(0, summary.find('\n') + 1);
}

TEST(TerminalTest, SummarizesALongListOfMaskedFields) {
  Result result;
  for (int i = 0; i < 140; ++i) {
    MaskedField* masked = result.add_masked_fields();
    masked->set_kind(i < 100 ? "Job" : "Pod");
    masked->set_object(masked->kind() + " default/a");
    masked->set_field(absl::StrCat("field", i));
    masked->set_reason(i == 0 ? "ignore" : "generated");
  }
  EXPECT_EQ(
      RenderTerminal(result),
      "masked: 139 fields (generated): 99 in Job, 40 in Pod; --json and --html list them all\n"
      "masked: Job default/a field0 (ignore)\n"
      "\nverdict: \n");
  for (const std::string& whole : {ToJson(result), RenderHtml(result)}) {
    for (int i = 0; i < 140; ++i)
      EXPECT_TRUE(absl::StrContains(whole, absl::StrCat("\"field", i, "\"")));
  }
}

TEST(PageTest, GateMatrixPassesOnlyTheStopsOfCompleteScenariosWithoutViolations) {
  for (const std::string verdict : {kReadable, kUndecided, kUnreadable}) {
    Result result;
    ScenarioReport* scenario = result.mutable_gate()->add_scenarios();
    scenario->set_verdict(verdict);
    scenario->add_windows()->set_write("job-created");
    if (verdict == kUnreadable) scenario->add_violations();
    EXPECT_TRUE(absl::StrContains(RenderHtml(result), verdict == kReadable
                                                          ? R"("outcome":"passed")"
                                                          : R"("outcome":"unknown")"));
  }
}

TEST(TerminalTest, ShowsOneTraceAndListsTheOtherCauses) {
  GateReport report;
  ScenarioReport* scenario = report.add_scenarios();
  scenario->set_scenario("one");
  for (const char* source : {"a.cc:1", "b.cc:2", "c.cc:3", "d.cc:4"}) {
    AddViolation("unmarked-apply-has-no-job", source, 0, *report.add_scenarios());
  }
  GatherCauses(report);
  for (CauseReport& cause : *report.mutable_causes()) {
    cause.set_replay(absl::StrCat("./stopgap replay saved/", cause.number(), ".schedule"));
  }
  const std::string text = GateText(ResultOf(report));
  EXPECT_TRUE(absl::StrContains(text, "VIOLATION 4  ")) << text;
  EXPECT_TRUE(absl::StrContains(text, "creates the Job: d.cc:4\n")) << text;
  EXPECT_TRUE(absl::StrContains(text, "./stopgap replay saved/4.schedule\n")) << text;
  EXPECT_EQ(text.find("actor"), text.rfind("actor")) << "only the first has a trace";
}

TEST(TerminalTest, NamesTheOffendingReadBeforeAnEarlierWrite) {
  GateReport report;
  engine::TimelineStep& step =
      *AddViolation("failed-read-proves-nothing", "write.cc:1", 0, *report.add_scenarios())
           .mutable_timeline()
           ->mutable_steps(0);
  engine::Event& read = *step.add_events();
  read.set_kind(engine::Event::READ);
  read.set_text("fails to read a Pod");
  read.set_source("read.cc:2");
  step.mutable_violations(0)->set_event(1);
  GatherCauses(report);
  EXPECT_TRUE(absl::StrContains(GateText(ResultOf(report)),
                                "where       fails to read a Pod: read.cc:2\n"));
}

TEST(CausesTest, LocatesAViolationInTheInitialState) {
  ScenarioReport scenario;
  const engine::TimelineStep step =
      AddViolation("no-spin", "a.cc:1", 0, scenario).timeline().steps(0);
  engine::Timeline timeline;
  *timeline.mutable_violations() = step.violations();
  engine::NextPass& pass = *timeline.add_next();
  *pass.mutable_events() = step.events();
  *pass.mutable_violations() = step.violations();
  const std::vector<PlaceReport> places = LocateViolation(timeline, "no-spin");
  ASSERT_EQ(places.size(), 1u);
  EXPECT_EQ(places[0].source(), "a.cc:1");
}

TEST(TerminalTest, ShowsCoverageGaps) {
  GateReport report;
  *report.mutable_coverage() = CoverageOf(report);
  report.add_record_problems("status.resolvedRun is never written");
  const std::string summary = GateText(ResultOf(report));
  EXPECT_TRUE(absl::StrContains(GateText(ResultOf(report), {.verbose = true}), "lifecycle rules"));
  EXPECT_TRUE(
      absl::StrContains(summary, "UNREACHED: finalizer-added of a schema was never stored"));
  EXPECT_TRUE(absl::StrContains(summary, "RECORD: status.resolvedRun is never written"));
}

TEST(TerminalTest, VerdictCountsPartlyCheckedScenarios) {
  EXPECT_EQ(VerdictLine(kReadable, {kReadable}), "passed: every crash window is readable\n");
  EXPECT_EQ(VerdictLine(kReadable, {kReadable, kUndecided, kUndecided}),
            "passed: every crash window is readable; 2 of 3 scenarios only partly checked because "
            "of a limit\n");
  EXPECT_EQ(VerdictLine(kUndecided, {kUndecided}),
            "verdict: undecided; 1 of 1 scenario only partly checked because of a limit\n");
  EXPECT_EQ(VerdictLine(kUnreadable, {kUnreadable}), "verdict: unreadable in 1 of 1 scenario\n");
  EXPECT_EQ(VerdictLine(kUnreadable, {kUnreadable, kUndecided, kReadable}),
            "verdict: unreadable in 1 of 3 scenarios; 1 of 3 scenarios only partly checked because "
            "of a limit\n");
}

TEST(TerminalTest, VerdictDistinguishesErrorsFromLimits) {
  GateReport report;
  report.set_verdict(kUndecided);
  report.add_scenarios()->set_verdict(kUndecided);
  report.mutable_scenarios(0)->set_error("its process ended before it was done");
  EXPECT_TRUE(absl::StrContains(GateText(ResultOf(report)),
                                "verdict: undecided; 1 of 1 scenario could not be run\n"));
}

TEST(TimelineTest, LinesBreakAtBlanks) {
  EXPECT_EQ(Wrapped("one two three", 7), (std::vector<std::string>{"one two", "three"}));
  EXPECT_EQ(Wrapped("abcdefgh ij", 5), (std::vector<std::string>{"abcde", "fgh", "ij"}));
  EXPECT_EQ(Wrapped("", 5), std::vector<std::string>{""});
}

TEST(ResultTest, ShowsTheRiskAndCollapsesSecondaryProblems) {
  GateReport report;
  report.set_whole(true);
  report.add_stale("one row");
  report.add_stale("another row");
  EXPECT_EQ(ResultOf(report).problems_size(), 2);
  report.add_causes()->set_number(1);
  report.mutable_causes(0)->set_risk("SQL may run twice");
  const Result outcome = ResultOf(report);
  EXPECT_EQ(outcome.problems_size(), 1);
  EXPECT_TRUE(absl::StrContains(RenderMarkdown(outcome), "SQL may run twice"));
}

TEST(RenderTest, MaskedFieldsAndNotesReachEveryFormat) {
  Result result = NewResult("stopgap try");
  result.mutable_campaign();
  MaskedField* masked = result.add_masked_fields();
  masked->set_object("Secret default/db");
  masked->set_field("data.password");
  result.add_notes("some note");
  result.add_warnings()->set_title("some warning");
  result.mutable_campaign()->add_writes("create");
  result.mutable_campaign()->add_untested("some fault");
  result.mutable_campaign()->set_service_account("shop/operator");
  for (const std::string& text :
       {RenderTerminal(result), ToJson(result), RenderJunit(result), RenderSarif(result),
        RenderMarkdown(result), RenderGitHubAnnotations(result), RenderHtml(result)}) {
    for (const char* expected : {"Secret default/db", "data.password", "some note", "some warning",
                                 "some fault", "shop/operator"}) {
      EXPECT_TRUE(absl::StrContains(text, expected)) << expected << " is missing from " << text;
    }
  }
}

TEST(JsonTest, GateReportRoundTrips) {
  GateReport report;
  AddViolation("no-spin", "a.cc:1", 1, *report.add_scenarios());
  GatherCauses(report);
  const Result result = ResultOf(report);
  EXPECT_EQ(ParseResult(ToJson(result)).value().DebugString(), result.DebugString());
}

}  // namespace
}  // namespace reports
