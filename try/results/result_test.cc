// Tests the reports of campaigns against the scripted controllers in try/testing/fake_sandbox.cc.

#include "try/results/result.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/temp_directory.h"
#include "reports/matrix.h"
#include "reports/render/ci.h"
#include "reports/render/terminal.h"
#include "try/config/file.h"
#include "try/results/output.h"
#include "try/results/screen.h"
#include "try/results/verdict.h"
#include "try/search/test_util.h"

namespace try_ {
namespace {

using ::testing::HasSubstr;

class SearchResultTest : public testing::Test {
 protected:
  void Run(const std::string& controller, bool interrupt = false) {
    const base::TempDirectory directory({testing::TempDir()});
    interrupted_ = 0;
    FakeOptions options = WithFake({controller, error_}, directory.name(), options_);
    options.pool.interrupted = &interrupted_;
    FakeSearch search(options);
    ASSERT_EQ(search.Begin().ok(), error_.empty() || error_ == "silent");
    interrupted_ = interrupt;
    if (search.reference.status.ok()) search.Explore();
    result_ = Output(search.session).ResultOfSearch(search.view());
    Conclude(result_);
    text_ = reports::RenderTerminal(result_);
  }

  void AcceptBugs() {
    for (const reports::CauseReport& bug : result_.causes()) {
      const std::string rules = "rules: [{match: " + bug.match() + ", action: ignore, reason: R}]";
      CampaignIn(options_).MergeFrom(config::ParseFile(rules, "").value().campaign);
    }
  }

  std::string Outcome(const std::string& write, const std::string& fault) const {
    const reports::Matrix matrix = reports::MatrixOf(result_);
    for (const reports::Matrix::Row& row : matrix.rows()) {
      for (const reports::Matrix::Cell& cell : row.cells()) {
        if (row.write() == write && cell.fault() == fault)
          return reports::Matrix::Outcome_Name(cell.outcome());
      }
    }
    return "";
  }

  volatile std::sig_atomic_t interrupted_ = 0;
  FakeOptions options_;
  reports::Result result_;
  std::string error_;  // The second argument of the controller.
  std::string text_;
};

TEST_F(SearchResultTest, NamesEachKindOfFaultThatIsNotPlanned) {
  Run("good");
  for (const FaultAction* action : kFaultActions) {
    const bool is_injected = absl::c_any_of(
        result_.campaign().faults(), [&](const auto& one) { return one.name() == action->name; });
    const bool is_named = absl::c_any_of(result_.campaign().unplanned(), [&](const auto& line) {
      const std::set<std::string> keys = absl::StrSplit(line.substr(0, line.find(':')), ", ");
      return keys.contains(action->name);
    });
    EXPECT_NE(is_injected, is_named) << action->name;
  }
  for (const char* line :
       {"stale-state: no read permits a stale response",
        "paused-leader, second-process: no work under a leader election lock",
        "busy-cluster: only with --thorough", "upgrade: `upgrade-from` is not set"})
    EXPECT_THAT(text_, HasSubstr(absl::StrCat("not planned: ", line)));
  options_.runs_max = 1;
  Run("good");
  EXPECT_THAT(text_, testing::ContainsRegex("not planned: lost-response, .*: beyond --max-runs"));
}

TEST_F(SearchResultTest, ListsWhatAnUpgradeWithoutFaultsDeletes) {
  CampaignIn(options_).add_faults("crash");
  CampaignIn(options_).set_upgrade_from("phases");
  Run("good");
  EXPECT_THAT(text_, HasSubstr("note: an upgrade without faults deletes and rolls nothing"));
  Run("tidy");
  EXPECT_THAT(text_, HasSubstr("note: an upgrade without faults deletes ConfigMap default/copy\n"));
}

TEST_F(SearchResultTest, CorrectControllerPasses) {
  Run("good");
  EXPECT_EQ(result_.verdict(), "passed");
  EXPECT_THAT(result_.notes(), testing::IsEmpty());
  EXPECT_THAT(text_, HasSubstr("Reference run: 2 writes.\nFaults injected: "));
  EXPECT_THAT(text_, HasSubstr("verdict: no bugs"));
}

TEST_F(SearchResultTest, CountsOnlyRunsThatFollowACrash) {
  Run("good");
  EXPECT_THAT(text_, HasSubstr("Faults injected: crash (3), "));  // At each write, and when idle.
}

TEST_F(SearchResultTest, ReportsABugWithItsFault) {
  Run("random-name");
  ASSERT_EQ(result_.causes_size(), 1);
  EXPECT_EQ(result_.verdict(), "failed");
  EXPECT_THAT(result_.causes(0).injected_faults(),
              testing::ElementsAre("the controller crashes after \"create Job default/a-*\""));
  EXPECT_THAT(result_.checks(), testing::Contains(testing::Property(&reports::Check::status,
                                                                    reports::Check::failed)));
  EXPECT_THAT(text_, HasSubstr("BUG 1  Job default/a-* was run more than once\n"));
  EXPECT_THAT(result_.causes(0).match(),
              HasSubstr("check: [extra, repeated], object: [Job default/a-*]"));
}

TEST_F(SearchResultTest, AnIdAndItsAcceptanceSurviveALongerCampaign) {
  options_.runs_max = 1;
  Run("random-name");
  const reports::Result first = result_;
  options_.runs_max.reset();
  AddStep(options_);
  Run("random-name");
  EXPECT_EQ(result_.causes().at(0).id(), first.causes().at(0).id());
  result_ = first;
  AcceptBugs();
  Run("random-name");
  EXPECT_EQ(result_.verdict(), "passed") << text_;
}

TEST_F(SearchResultTest, CallersSeparateCausesWhoseLinesMayMove) {
  Run("two-leaks");
  EXPECT_EQ(result_.causes_size(), 1);
  Run("two-callers");
  ASSERT_EQ(result_.causes_size(), 2);
  const std::string other = result_.causes(1).id();
  result_.mutable_causes()->RemoveLast();
  AcceptBugs();
  Run("moved-lines");
  ASSERT_EQ(result_.causes_size(), 1);
  EXPECT_EQ(result_.causes(0).id(), other);
}

TEST_F(SearchResultTest, AnAcceptedBugHidesNoHarmToAnotherObject) {
  CampaignIn(options_).add_faults("lost-response");
  Run("two-leaks");
  AcceptBugs();
  CampaignIn(options_).add_faults("crash");
  Run("two-leaks");
  ASSERT_EQ(result_.causes_size(), 1);
  EXPECT_EQ(result_.causes(0).title(), "Extra ConfigMap default/b");
}

TEST_F(SearchResultTest, SummarizesTheOtherFaultsOfABug) {
  Run("random-name");
  EXPECT_THAT(result_.causes(0).other_triggers(),
              testing::Contains("the response to \"create Job default/a-*\" is lost"));
  EXPECT_THAT(result_.causes(0).other_triggers(), testing::Contains(HasSubstr("; then ")));
}

TEST_F(SearchResultTest, AlignsTheFailingRunWithTheReferenceRun) {
  Run("random-name");
  const reports::Comparison& runs = result_.causes(0).comparison();
  std::vector<std::string> rows;
  for (const reports::Comparison::Row& row : runs.rows()) {
    const reports::RunStep& step = runs.failing(row.failing());
    rows.push_back(absl::StrCat(row.reference(), " ", step.label()));
  }
  EXPECT_THAT(rows, testing::ElementsAre("0 starts", "1 create Job default/a-*", "-1 restarts",
                                         "-1 create Job default/a-*2",
                                         "2 Task sets `job` (default/a)", "3 converges"));
  EXPECT_THAT(result_.DebugString(), testing::Not(HasSubstr("about to create Job")));
  EXPECT_EQ(result_.causes(0).timeline().steps_size(), runs.failing_size());
  ASSERT_EQ(runs.failing(4).changes_size(), 1);
  EXPECT_EQ(runs.failing(4).changes(0).fields(0).path(), "status.job");
  ASSERT_EQ(runs.state_size(), 1);
  EXPECT_EQ(runs.state(0).object() + " " + runs.state(0).change(), "Job default/a-*2 added");
}

TEST_F(SearchResultTest, RedactsSecretValuesEverywhere) {
  Run("secret");
  const std::string all = result_.DebugString();
  for (const char* shown : {"data.key is <redacted>; it should be <another redacted value>",
                            "<redacted 1>", "<redacted 3>", "Service default/database-primary"}) {
    EXPECT_THAT(all, HasSubstr(shown));
  }
  for (const char* value : {"-password", "cGFzc3dvcmQ", "YWJj", "\"abc\\"}) {
    EXPECT_THAT(all, testing::Not(HasSubstr(value)));
  }
}

TEST_F(SearchResultTest, MatrixHasTheOutcomeOfEachFault) {
  const std::string create = "create Job default/a", update = "Task sets `job` (default/a)";
  Run("random-name");
  EXPECT_EQ(Outcome(create + "-*", "crash"), "failed");
  EXPECT_EQ(Outcome(create + "-*", "lost-response"), "failed");
  EXPECT_EQ(Outcome(create + "-*", "lost-request"), "passed");
  EXPECT_EQ(Outcome(update, "crash"), "passed");
  EXPECT_EQ(Outcome("while idle", "crash"), "passed");
  Run("second-crash");
  EXPECT_EQ(Outcome(create, "crash"), "passed");
  EXPECT_EQ(Outcome(create, "second crash"), "failed");
  Run("counter");
  EXPECT_EQ(Outcome(create, "crash"), "warning");
  Run("misses");
  EXPECT_EQ(Outcome(create, "lost-request"), "untested");
}

TEST_F(SearchResultTest, EveryFormatExplainsAnInconclusiveResult) {
  error_ = "it panicked";
  Run("good");
  EXPECT_EQ(result_.verdict(), "inconclusive");
  for (const std::string& text :
       {text_, reports::RenderJunit(result_), reports::RenderSarif(result_),
        reports::RenderMarkdown(result_), reports::RenderGitHubAnnotations(result_)}) {
    for (const char* part : {"inconclusive", "it panicked", "Task/default/a Ready=True"}) {
      EXPECT_THAT(text, HasSubstr(part));
    }
  }
}

TEST_F(SearchResultTest, NothingIsComparedWithAnInconclusiveReferenceRun) {
  error_ = "it panicked";
  Run("random-name");
  EXPECT_EQ(result_.verdict(), "inconclusive");
  EXPECT_TRUE(result_.causes().empty());
}

TEST_F(SearchResultTest, WithoutEvidenceItFindsBugsButDoesNotPass) {
  error_ = "silent";
  Run("random-name");
  EXPECT_EQ(result_.headline(), "1 bug; nothing shows that the workload succeeded");
  Run("good");
  EXPECT_EQ(result_.verdict(), "inconclusive");
  EXPECT_THAT(text_,
              testing::ContainsRegex(
                  "verdict: inconclusive; no bugs in [1-9][0-9]* runs, but nothing shows that "
                  "the workload succeeded.\n  Task default/a ended with  status.stage: Over\n"
                  "  If that is success, run `stopgap check --confirm`"));
  for (const auto render : {reports::RenderJunit, reports::RenderSarif, reports::RenderMarkdown,
                            reports::RenderGitHubAnnotations})
    EXPECT_THAT(render(result_), HasSubstr("status.stage: Over"));
  CampaignIn(options_).add_expect("achieved");
  Run("good");
  EXPECT_EQ(result_.verdict(), "passed");
}

TEST_F(SearchResultTest, ARuleIsNoEvidence) {
  error_ = "silent";
  CampaignIn(options_).MergeFrom(
      config::ParseFile("rules: [{match: {check: [unready]}, action: ignore, reason: R}]", "")
          ->campaign);
  Run("good");
  EXPECT_EQ(result_.verdict(), "inconclusive");
}

TEST_F(SearchResultTest, AHotLoopIsReportedWithItsField) {
  Run("gets-restless");
  EXPECT_THAT(text_, HasSubstr("BUG 1  the controller is in a hot loop\n"));
  EXPECT_THAT(result_.causes(0).differences(0).text(), HasSubstr("status.seen keeps changing"));
}

TEST_F(SearchResultTest, WarningDoesNotFail) {
  Run("counter");
  EXPECT_EQ(result_.verdict(), "passed") << text_;
  EXPECT_THAT(text_, HasSubstr("WARNING 1  Task default/a"));
}

TEST_F(SearchResultTest, VerdictMentionsRealTime) {
  Run("real-time");
  EXPECT_THAT(result_.headline(), HasSubstr("in real time"));
}

TEST_F(SearchResultTest, ReportsMaskedFields) {
  Run("random-field");
  ASSERT_EQ(result_.masked_fields_size(), 1) << text_;
  EXPECT_THAT(result_.masked_fields(0).field(), HasSubstr("token"));
  EXPECT_EQ(result_.verdict(), "passed");
}

TEST_F(SearchResultTest, FaultThatNeverFiresPreventsAPass) {
  Run("misses");
  EXPECT_EQ(result_.verdict(), "undecided");
  EXPECT_THAT(text_, HasSubstr("untested: "));
}

TEST_F(SearchResultTest, AStepThatIsNotEarlyNeedsAnObservedObstacle) {
  AddStep(options_);
  CampaignIn(options_).add_faults("early-step");
  Run("misses");
  EXPECT_EQ(result_.verdict(), "undecided");
  Run("hindered");
  EXPECT_THAT(result_.headline(), HasSubstr("inconclusive; no fault fired: the road is closed"));
  EXPECT_EQ(ExitCodeOf({result_}), 3);
  CampaignIn(options_).add_faults("crash");
  Run("hindered");
  EXPECT_EQ(result_.verdict(), "passed");
  EXPECT_THAT(text_, testing::ContainsRegex("not injected: .* runs: the road is closed"));
}

TEST(OmissionsTextTest, AddsUpTheForgivenCasesOfAllWorkloads) {
  reports::Result workload;
  workload.mutable_campaign()->add_forgiven()->set_value(2);
  EXPECT_THAT(OmissionsText({workload, workload}), HasSubstr("forgiven: 4 cases"));
}

TEST_F(SearchResultTest, ReportsRejectedWrites) {
  Run("status-rejected");
  EXPECT_THAT(text_, HasSubstr("update Status default/a (status) (404"));
}

TEST_F(SearchResultTest, VerdictStatesAPrefixAndNondeterminism) {
  Run("noisy");
  EXPECT_EQ(result_.headline(), "no bugs; the runs are not deterministic");
  options_.runs_max = 5;
  Run("good");
  EXPECT_EQ(result_.verdict(), "passed");
  EXPECT_THAT(result_.headline(), testing::MatchesRegex("no bugs; the first 5 of [0-9]+ runs"));
}

TEST_F(SearchResultTest, ACampaignThatEndsEarlyDoesNotClaimAllItsRuns) {
  options_.runs_max = 5;
  options_.on.is_out_of_time = [runs = 0]() mutable { return ++runs > 2; };
  Run("good");
  EXPECT_THAT(result_.headline(), HasSubstr("; 2 of "));
}

TEST_F(SearchResultTest, AnInterruptedCampaignCountsTheRunsThatItHasMade) {
  options_.runs_max = 5;
  options_.on.is_out_of_time = [this, runs = 0]() mutable {
    interrupted_ = ++runs > 2;
    return false;
  };
  Run("good");
  const uint64_t done = RunsIn(result_), planned = result_.campaign().planned_runs();
  ASSERT_THAT(done, testing::AllOf(testing::Gt(0), testing::Lt(5)));
  const std::string share = absl::StrCat("; ", done, " of ", planned, " runs");
  EXPECT_THAT(result_.headline(), HasSubstr(share));
  EXPECT_THAT(CombineWorkloads({result_}, {}).headline(), HasSubstr(share));
  EXPECT_THAT(OmissionsText({result_}),
              HasSubstr(absl::StrCat(", ", planned - done, " planned runs")));
}

TEST_F(SearchResultTest, ALimitedCampaignSaysWhatItCovered) {
  Run("good");
  EXPECT_THAT(text_, testing::Not(HasSubstr("covered:")));
  options_.runs_max = 1;
  Run("good");
  EXPECT_THAT(text_, HasSubstr("covered: 1 of 2 call sites, 1 of 1 step, 1 of "));
  EXPECT_THAT(text_, HasSubstr("not covered: update Task"));
}

TEST_F(SearchResultTest, AFaultThatNeverFiresCoversNothing) {
  options_.runs_max = 3;  // A crash, a lost response and a lost request.
  Run("misses");
  EXPECT_THAT(text_, HasSubstr("1 of 1 step, 1 of "));
}

TEST_F(SearchResultTest, ABugDoesNotHideThatTheSearchIsIncomplete) {
  options_.on.is_out_of_time = [runs = 0]() mutable { return ++runs > 10; };
  Run("random-name");
  EXPECT_THAT(result_.headline(), testing::StartsWith("1 bug"));
  EXPECT_THAT(result_.headline(), HasSubstr("; incomplete: the time budget ran out"));
}

TEST_F(SearchResultTest, ABugFailsAnInterruptedCampaign) {
  options_.on.announce = [&](const RunResult&) { interrupted_ = 1; };
  Run("random-name");
  EXPECT_THAT(result_.headline(), HasSubstr("1 bug before the run was interrupted"));
  EXPECT_EQ(ExitCodeOf({result_}), 1);
}

TEST_F(SearchResultTest, AnInterruptedJudgementIsNoBug) {
  options_.on.suspect = [&](const std::string&) { interrupted_ = 1; };
  Run("counter");
  EXPECT_EQ(ExitCodeOf({result_}), 3) << text_;
}

TEST_F(SearchResultTest, InterruptedCampaignIsIncomplete) {
  Run("random-name", /*interrupt=*/true);
  EXPECT_FALSE(result_.incomplete().empty());
  EXPECT_THAT(text_, HasSubstr("interrupted"));
}

}  // namespace
}  // namespace try_
