// Tests whole campaigns against the scripted controllers of try/testing/fake_sandbox.cc.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/files.h"
#include "try/search/recording.h"
#include "try/search/replayer.h"
#include "try/search/schedule.h"
#include "try/search/test_util.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

absl::StatusOr<const RunRecord*> RepeatIn(Session& session, const schedule::Schedule& schedule) {
  const auto repeated =
      Repeat(schedule, PlannerOptionsOf(session), session.pool(), session.snapshots());
  if (!repeated.ok()) return repeated.status();
  return repeated->run;
}

class SearchTest : public testing::Test {
 protected:
  void SetUp() override {
    const std::string name = testing::UnitTest::GetInstance()->current_test_info()->name();
    directory_ = absl::StrCat(testing::TempDir(), "/", name);
    std::filesystem::create_directories(directory_);
  }
  void TearDown() override {
    search_.reset();
    std::filesystem::remove_all(directory_);
  }

  FakeOptions Options(const std::string& controller, int steps = 0) const {
    FakeOptions options;
    options.pool.parallel = 1;
    for (int i = 0; i < steps; ++i) {
      AddStep(options);
    }
    return WithFake({controller}, directory_, options);
  }

  FakeSearch& Explore(const FakeOptions& options) {
    search_ = std::make_unique<FakeSearch>(options);
    const absl::Status status = search_->Begin();
    EXPECT_TRUE(status.ok()) << status;
    if (status.ok()) search_->Explore();
    return *search_;
  }

  FakeSearch& Replay(const std::string& controller, const schedule::Run& schedule,
                     uint32_t seeds = 1) {
    FakeOptions options = Options(controller);
    options.triggers = {{.trigger = TriggerOf(schedule, CampaignIn(options)), .seeds = seeds}};
    search_ = std::make_unique<FakeSearch>(options);
    EXPECT_TRUE(search_->Begin().ok());
    search_->exploration = ReplayTriggers(search_->reference, search_->session);
    return *search_;
  }

  static absl::Status BeginOnce(const FakeOptions& options) {
    FakeSearch search(options);
    return search.Begin();
  }

  // Returns the representative run of each bug.
  std::vector<RunRecord> Bugs() const {
    std::vector<RunRecord> bugs;
    for (const Cause& cause : search_->exploration.causes) {
      if (cause.IsBug()) bugs.push_back(*search_->exploration.results[cause.results[0]].run);
    }
    return bugs;
  }

  // Describes each run whose last fault is of this kind, and follows a holder with this action.
  std::vector<std::string> Injected(const FaultAction& action,
                                    const std::string& holder = "") const {
    std::vector<std::string> texts;
    for (const RunResult& result : search_->exploration.results) {
      const RunRequest& request = result.run->request;
      if (&ActionOf(request) == &action && KindOf(request).holder == holder)
        texts.push_back(Describe(request));
    }
    return texts;
  }

  std::string directory_;
  std::unique_ptr<FakeSearch> search_;
};

TEST(CostOfTest, AddsUpThePlansAndSuggestsAPrefixOnlyForALongCampaign) {
  const PlanSummary first = {.runs = 200, .estimate_ms = 200'000, .judging_ms = 16'000};
  const PlanSummary second = {.runs = 300, .estimate_ms = 200'000};
  const char* total = "plan: 500 runs, about 7m; judging a difference adds up to 16s";
  EXPECT_THAT(CostOf({first, second}, /*may_shorten=*/true),
              ElementsAre(total, "for a first result in about 48s: stopgap try --max-runs 60"));
  EXPECT_THAT(CostOf({first, second}, /*may_shorten=*/false), ElementsAre(total));
  EXPECT_THAT(CostOf({first}, /*may_shorten=*/true), testing::SizeIs(1));
}

TEST_F(SearchTest, FindsNothingInAGoodController) {
  FakeSearch search(Options("good"));
  ASSERT_TRUE(search.Begin().ok());
  search.Explore();
  EXPECT_TRUE(search.exploration.causes.empty());
  EXPECT_GE(search.exploration.results.size(), 8u);
  EXPECT_TRUE(search.exploration.untested.empty());
  EXPECT_EQ(search.exploration.nondeterminism, "");
}

TEST_F(SearchTest, StopsAfterAnErrorInTheReferenceRunAndSuggestsARule) {
  FakeOptions options = Options("random-name");
  CampaignIn(options).mutable_processes(0)->add_command("an error");
  FakeSearch search(options);
  EXPECT_THAT(search.Begin().message(), HasSubstr("a rule that matches {check: [error]"));
  EXPECT_TRUE(search.reference.is_inconclusive());
}

TEST_F(SearchTest, ProgressCountsTheReferenceRuns) {
  FakeOptions options = Options("good");
  std::optional<FakeSearch> search;
  std::string lines;
  options.on.progress = [&](const std::string& line) { lines += line + "\n"; };
  ASSERT_TRUE(search.emplace(options).Begin().ok());
  EXPECT_THAT(lines, HasSubstr("starting the API server"));
  EXPECT_THAT(lines, HasSubstr("executing reference run 2"));
}

TEST_F(SearchTest, ProgressCountsTheRunsOfTheOracles) {
  FakeOptions options = Options("counter");
  std::string lines;
  options.on.progress = [&](const std::string& line) { lines += line + "\n"; };
  Explore(options);
  EXPECT_THAT(lines, HasSubstr("; further run 2 to judge a difference"));
}

TEST_F(SearchTest, ProgressIncludesTheOtherWorkloads) {
  FakeSearch search(Options("good"));
  ASSERT_TRUE(search.Begin().ok());
  const Executor executor = search.Queued();
  EXPECT_THAT(ProgressOf(search.session), testing::EndsWith(" left"));
  EXPECT_THAT(ProgressOf(search.session, /*others_ms=*/1'200'000),
              testing::EndsWith(" left (21m in all)"));
}

TEST_F(SearchTest, FindsAndReplaysAnObjectLeakedByACrash) {
  FakeSearch search(Options("random-name"));
  ASSERT_TRUE(search.Begin().ok());
  search.Explore();
  ASSERT_EQ(search.exploration.causes.size(), 1u);
  const Cause& cause = search.exploration.causes[0];
  EXPECT_TRUE(cause.IsBug());
  EXPECT_EQ(search.exploration.results[cause.results[0]].differences[0].kind, CheckKind::kRepeated);
  const schedule::Run schedule =
      ScheduleOf(*search.exploration.results[cause.results[0]].run, search.session.snapshots());

  FakeSearch& again = Replay("random-name", schedule);
  EXPECT_EQ(again.exploration.causes.size(), 1u);
  const engine::Timeline timeline =
      TimelineOf(again.exploration.results.back(), again.session.snapshots());
  ASSERT_GE(timeline.steps_size(), 4);
  EXPECT_EQ(timeline.steps(0).step(), "starts");
  EXPECT_EQ(timeline.steps(1).who(), "controller");
  EXPECT_EQ(timeline.steps(1).about(), "process 1");
  EXPECT_EQ(timeline.steps(1).events(0).does(), "create Job default/a-*");
  ASSERT_EQ(timeline.steps(1).faults_size(), 1);
  EXPECT_TRUE(absl::StrContains(timeline.steps(1).faults(0), "the controller crashes after"));
  EXPECT_EQ(timeline.steps(2).step(), "restarts");
  EXPECT_EQ(timeline.steps(3).about(), "process 2");
  EXPECT_TRUE(absl::StrContains(timeline.steps().rbegin()->violations(1).text(), "is extra"));
}

TEST_F(SearchTest, FindsAControllerThatNeverBecomesIdleAfterACrash) {
  FakeSearch search(Options("stuck"));
  ASSERT_TRUE(search.Begin().ok());
  search.Explore();
  ASSERT_EQ(search.exploration.causes.size(), 1u);
  const Root root = {.subject = {Subject::Type::kController},
                     .check = CheckKind::kNoConvergence,
                     .harm = "no-convergence controller  "};
  EXPECT_TRUE(search.exploration.causes[0].roots.contains(root));
}

TEST_F(SearchTest, APreemptedRunIsNeitherABugNorAPass) {
  FakeSearch& search = Explore(Options("preempted"));
  EXPECT_THAT(Bugs(), IsEmpty());
  EXPECT_EQ(search.exploration.causes.size(), 1u);
  EXPECT_THAT(search.exploration.incomplete, ElementsAre(HasSubstr("was preempted")));
}

TEST_F(SearchTest, FindsABugThatNeedsACrashDuringRecovery) {
  Explore(Options("second-crash"));
  ASSERT_EQ(Bugs().size(), 1u);
  EXPECT_EQ(Bugs()[0].starts.size(), 3u);
}

TEST_F(SearchTest, GivesOneFindingForEachCauseAndIdsThatSurviveAnotherSeed) {
  const auto ids = [&](const std::string& controller, uint32_t seed) {
    FakeOptions options = Options(controller);
    CampaignIn(options).set_seed(seed);
    std::vector<std::string> all;
    for (const Cause& cause : Explore(options).exploration.causes)
      all.push_back(IdOf(*cause.roots.begin()));
    return all;
  };
  EXPECT_EQ(ids("two-leaks", 1).size(), 1u);
  EXPECT_EQ(ids("phases-worse", 1).size(), 2u);
  EXPECT_EQ(ids("phases-counter", 1).size(), 2u);
  EXPECT_EQ(ids("secret", 1), ids("secret", 2));
}

TEST_F(SearchTest, ANeedlessRolloutAndADeletionHaveDifferentRoots) {
  FakeSearch& search = Explore(Options("random-name"));
  const auto roots = [&](CheckKind kind) {
    const Difference difference = {.kind = kind, .object = ObjectNamed("StatefulSet", "", "db")};
    return RootsOf(Bugs().at(0), {difference}, *search.reference.run, search.session.snapshots());
  };
  EXPECT_NE(roots(CheckKind::kRolled), roots(CheckKind::kDeleted));
}

TEST_F(SearchTest, AConditionsMessageIsNoPartOfItsRoot) {
  FakeSearch& search = Explore(Options("second-crash"));
  const RunResult& bug = search.exploration.results[search.exploration.causes.at(0).results[0]];
  const auto roots = [&](const std::string& message, const std::string& status) {
    Difference difference = bug.Leading();
    difference.found = message;
    difference.condition_status = status;
    return RootsOf(*bug.run, {difference}, *search.reference.run, search.session.snapshots());
  };
  EXPECT_EQ(roots("timeout", "True"), roots("forbidden", "True"));
  EXPECT_NE(roots("timeout", "True"), roots("timeout", "Unknown"));
}

TEST_F(SearchTest, ARuleForAKnownBugHidesNoOtherOne) {
  FakeOptions options = Options("phases");
  CampaignIn(options).add_faults("crash");
  FakeSearch& search = Explore(options);
  config::Rule& rule = *CampaignIn(options).add_rules();
  rule.set_action("ignore");
  rule.mutable_match()->add_check("missing");
  const Cause& known = search.exploration.causes.at(0);
  EXPECT_EQ(search.exploration.results[known.results[0]].faults.at(0).sets, "status.phase=Copying");
  for (const Root& root : known.roots) rule.mutable_match()->add_id(IdOf(root));
  EXPECT_THAT(Explore(options).exploration.causes, IsEmpty());
  CampaignIn(options).mutable_processes(0)->set_command(0, "phases-worse");
  EXPECT_EQ(Explore(options).exploration.causes.size(), 1u);
}

TEST_F(SearchTest, RewordingAFaultChangesNoIdAndNoEffectOfARule) {
  FakeOptions options = Options("random-name", 2);
  config::Rule& rule = *CampaignIn(options).add_rules();
  rule.set_action("ignore");
  rule.mutable_match()->add_check("state");
  rule.mutable_match()->add_check("effects");
  config::FaultMatch& lost = *rule.mutable_match()->add_fault();
  lost.add_kind("lost-response");
  lost.set_verb("create");
  lost.set_object("Job default/a-*");
  FakeSearch& search = Explore(options);
  size_t accepted = 0;
  for (const RunResult& result : search.exploration.results) {
    RunRecord reworded = *result.run;
    for (Fault& fault : reworded.request.faults) fault.set_step_labels("other steps");
    const RunResult again = Judge(search.reference, search.session).ResultOf(reworded);
    ASSERT_EQ(again.faults.size(), result.faults.size());
    for (size_t at = 0; at < again.faults.size(); ++at)
      EXPECT_EQ(PlaceKeyOf(again.faults[at]), PlaceKeyOf(result.faults[at]));
    EXPECT_EQ(again.rules, result.rules);
    EXPECT_EQ(again.roots, result.roots);
    accepted += result.rules.size();
  }
  EXPECT_EQ(accepted, 1u);
  // Users record ids, so no change of any text may change this one.
  Texts ids;
  for (const Root& root : search.exploration.causes.at(0).roots) ids.insert(IdOf(root));
  EXPECT_TRUE(ids.contains("job-852909c1"));
}

TEST_F(SearchTest, RulesAcceptProblemsOfTheReferenceRun) {
  FakeOptions options = Options("good");
  CampaignIn(options).mutable_processes(0)->add_command("panic: harmless");
  config::Rule& rule = *CampaignIn(options).add_rules();
  rule.set_action("ignore");
  EXPECT_THAT(BeginOnce(options).message(), HasSubstr("needs `check` or `field`"));
  rule.mutable_match()->add_check("error");
  rule.mutable_match()->add_value("*serious*");
  EXPECT_FALSE(BeginOnce(options).ok());
  rule.mutable_match()->add_value("*harmless*");
  EXPECT_FALSE(Explore(options).reference.is_inconclusive());
}

TEST_F(SearchTest, DoesNotExtendAFailedHistory) {
  for (const RunResult& result : Explore(Options("random-name")).exploration.results) {
    EXPECT_LE(result.run->starts.size(), 2u);
  }
}

TEST_F(SearchTest, EachProcessStartsInTheStateThatTheLastOneHasLeft) {
  FakeSearch& search = Explore(Options("second-crash", 1));
  for (const RunResult& result : search.exploration.results) {
    const RunRecord& run = *result.run;
    EXPECT_EQ(run.initial_snapshot(), search.session.opened().snapshot());
    EXPECT_EQ(run.starts.size(), 1 + CountStops(run.request));
    for (const protocol::Start& start : run.starts)
      EXPECT_EQ(start.snapshot(), StateAt(run, start.position()));
  }
}

TEST_F(SearchTest, CrashesAgainOnlyAtWritesOfTheRecovery) {
  FakeOptions options = Options("counter");
  AddRule("status.starts", "ignore", options);
  for (const RunResult& result : Explore(options).exploration.results) {
    EXPECT_LE(result.run->starts.size(), 2u);
  }
}

TEST_F(SearchTest, AThoroughSearchEndsDespiteACounter) {
  FakeOptions options = Options("counter");
  CampaignIn(options).set_thorough(true);
  CampaignIn(options).add_faults("crash");
  EXPECT_THAT(Explore(options).exploration.incomplete, IsEmpty());
  EXPECT_THAT(Bugs(), IsEmpty());
}

TEST_F(SearchTest, CrashesAtEachWriteOfAGroupButLosesOnlyItsFirstAndLast) {
  const auto count = [&](const FaultAction& action) {
    return absl::c_count_if(Injected(action),
                            [](const auto& text) { return absl::StrContains(text, "ConfigMap"); });
  };
  FakeOptions options = Options("many");
  Explore(options);
  EXPECT_EQ(count(kCrash), 5);
  ASSERT_THAT(Injected(kLostRequest),
              testing::UnorderedElementsAre(HasSubstr("Task"), HasSubstr("Job"),
                                            HasSubstr("default/1"), HasSubstr("default/5")));
  // Nothing follows that write that would hide a dropped error.
  EXPECT_THAT(Injected(kLostRequest)[0], HasSubstr("Task"));
  CampaignIn(options).set_thorough(true);
  Explore(options);
  EXPECT_EQ(count(kLostRequest), 2 * 5);  // Alone, and after an API outage at the start.
}

TEST_F(SearchTest, TakesTheKindsOfFaultInTurnsAndAnnouncesABugAtOnce) {
  FakeOptions options = Options("cached", 1);
  const std::vector<std::string> plan = Explore(options).exploration.selection.planned;
  EXPECT_THAT(std::vector(plan.begin(), plan.begin() + 3),
              ElementsAre(HasSubstr("crashes"), HasSubstr("stale"), HasSubstr("response")));
  std::vector<std::string> lines;
  options = Options("random-name");
  options.on.announce = [&](const RunResult& bug) {
    lines.push_back(absl::StrCat("after ", search_->session.activity().runs_done,
                                 " runs: ", TitleOf(bug.Leading())));
  };
  Explore(options);
  EXPECT_THAT(lines, ElementsAre(HasSubstr("after 0 runs: Job default/a-* was run")));
}

TEST_F(SearchTest, InjectsOnlyTheSelectedFaults) {
  FakeOptions options = Options("good");
  CampaignIn(options).add_faults("rejected-write");
  EXPECT_THAT(Explore(options).exploration.selection.planned,
              testing::AllOf(testing::SizeIs(2), testing::Each(HasSubstr("rejected"))));
}

TEST_F(SearchTest, RestartsAfterAShutdownEvenIfNoCrashIsSelected) {
  FakeOptions options = Options("random-name");
  CampaignIn(options).add_faults("shutdown");
  Explore(options);
  EXPECT_EQ(Bugs().size(), 1u);
}

TEST_F(SearchTest, AnExitIsExplainedByTheErrorBeforeIt) {
  EXPECT_THAT(std::string(BeginOnce(WithFake({"exits", "boom"}, directory_)).message()),
              testing::StartsWith("the controller panicked: boom\n  the controller exited"));
}

TEST_F(SearchTest, ALimitTakesAPrefixOfTheDefaultOrder) {
  FakeOptions options = Options("many", 1);
  const std::vector<std::string> all = Explore(options).exploration.selection.planned;
  options.runs_max = 4;
  EXPECT_EQ(Explore(options).exploration.selection.planned,
            std::vector(all.begin(), all.begin() + 4));
  EXPECT_EQ(search_->exploration.results.size(), 1u + 4u);
}

TEST_F(SearchTest, ADifferenceIsShownBeforeItIsJudgedWithinTheLimits) {
  FakeOptions options = Options("counter");
  options.runs_max = 1;
  std::optional<uint64_t> runs_at_suspicion;
  options.on.suspect = [&](const std::string& title) {
    EXPECT_THAT(title, HasSubstr("status.starts"));
    if (!runs_at_suspicion) runs_at_suspicion = search_->session.pool().runs_done();
  };
  const auto further_runs = [&] {
    runs_at_suspicion.reset();
    const uint64_t all = Explore(options).session.pool().runs_done();
    EXPECT_THAT(Bugs(), IsEmpty());
    return all - runs_at_suspicion.value() - 1;  // One run looks beyond the horizon.
  };
  EXPECT_GT(further_runs(), 2u);
  EXPECT_THAT(search_->exploration.incomplete, IsEmpty());
  CampaignIn(options).set_judging_runs_max(2);
  EXPECT_EQ(further_runs(), 2u);
  EXPECT_THAT(search_->exploration.incomplete, ElementsAre(HasSubstr("more than 2 runs")));
  options.on.is_out_of_time = [&] { return runs_at_suspicion.has_value(); };
  EXPECT_EQ(further_runs(), 0u);
  EXPECT_THAT(search_->exploration.incomplete, ElementsAre(HasSubstr("the time budget ran out")));
}

TEST_F(SearchTest, FindsARaceWithoutAnotherFault) {
  Explore(Options("racy"));
  ASSERT_EQ(Bugs().size(), 1u);
  EXPECT_EQ(Describe(Bugs()[0].request), "requests, events and threads are reordered (order 2)");
}

TEST_F(SearchTest, InjectsAFaultAgainOnlyIfTheControllerIsNotDeterministic) {
  EXPECT_THAT(Explore(Options("noisy")).exploration.nondeterminism,
              HasSubstr("differ at request 1, read"));
  EXPECT_THAT(search_->exploration.untested, IsEmpty());
  EXPECT_THAT(Explore(Options("misses")).exploration.untested, testing::SizeIs(11));
  EXPECT_THAT(Injected(kLostRequest), IsEmpty());
}

TEST_F(SearchTest, RepeatsARecordingWithoutReferenceRunsAndNamesTheFirstDifference) {
  FakeSearch& search = Explore(Options("second-crash"));
  const schedule::Schedule schedule = RecordedScheduleOf(
      Bugs().at(0), *search.reference.run, search.session.pool(), search.session.snapshots());
  const auto repeat = [&](const std::string& controller) {
    FakeSearch again(Options(controller));
    EXPECT_TRUE(again.session.Open().ok());
    return std::string(RepeatIn(again.session, schedule).status().message());
  };
  const auto logs = [&] {
    return std::distance(std::filesystem::directory_iterator(directory_ + "/logs"), {});
  };
  const auto before = logs();
  EXPECT_EQ(repeat("second-crash"), "");
  EXPECT_EQ(logs() - before, 2 * 2);  // The log and the trace of it and of the reference run.
  EXPECT_THAT(repeat("good"), HasSubstr("at request 3, idle"));
}

TEST_F(SearchTest, RepeatsARecordingWithItsShortcuts) {
  FakeSearch& search = Explore(Options("random-name"));
  for (const Shortcuts shortcuts : {Shortcuts::kLearned, Shortcuts::kLongJumps}) {
    RunRecord run = Bugs().at(0);
    run.request.shortcuts = shortcuts;
    const schedule::Schedule schedule = RecordedScheduleOf(
        run, *search.reference.run, search.session.pool(), search.session.snapshots());
    FakeSearch again(Options("random-name"));
    ASSERT_TRUE(again.session.Open().ok());
    const absl::StatusOr<const RunRecord*> repeated = RepeatIn(again.session, schedule);
    ASSERT_TRUE(repeated.ok()) << repeated.status();
    EXPECT_EQ((*repeated)->request.shortcuts, shortcuts);
  }
}

TEST_F(SearchTest, AChoiceThatTheFirstReferenceRunsMissIsNotABug) {
  FakeSearch& search = Explore(Options("random-choice"));
  ASSERT_EQ(search.exploration.causes.size(), 1u);
  EXPECT_FALSE(search.exploration.causes[0].IsBug());
}

TEST_F(SearchTest, ReplayTriesSeveralSeedsBeforeItPasses) {
  Explore(Options("random-name"));
  schedule::Run schedule = ScheduleOf(Bugs().at(0), search_->session.snapshots());
  schedule.mutable_faults(0)->mutable_trigger()->mutable_write()->set_name("a");
  EXPECT_THAT(Replay("unlucky", schedule).exploration.causes, IsEmpty());
  EXPECT_EQ(Replay("unlucky", schedule, /*seeds=*/2).exploration.causes.size(), 1u);
  EXPECT_THAT(Replay("good", schedule, /*seeds=*/8).exploration.causes, IsEmpty());
  EXPECT_THAT(Replay("renamed", schedule).exploration.triggers.at(0).report.reason(),
              HasSubstr("did not occur: the controller crashes after \"create Job default/a\""));
}

TEST_F(SearchTest, ReplayFindsABugWhoseWriteHasAnotherNumber) {
  Explore(Options("phases"));
  schedule::Run schedule = ScheduleOf(Bugs().at(0), search_->session.snapshots());
  WriteTarget& write = *schedule.mutable_faults(0)->mutable_trigger()->mutable_write();
  write.set_occurrence(write.occurrence() + 1);
  EXPECT_EQ(Replay("phases", schedule).exploration.causes.size(), 1u);
}

TEST_F(SearchTest, ARecordingIsNotExactIfTheRunWithoutFaultsDiffers) {
  FakeOptions options = Options("random-name");
  CampaignIn(options).add_faults("lost-response");
  FakeSearch& search = Explore(options);
  schedule::Schedule schedule = RecordedScheduleOf(
      Bugs().at(0), *search.reference.run, search.session.pool(), search.session.snapshots());
  for (const bool is_same : {true, false}) {
    FakeSearch again(options);
    ASSERT_TRUE(again.session.Open().ok());
    EXPECT_EQ(RepeatIn(again.session, schedule).ok(), is_same);
    schedule.set_reference_trace("0000");
  }
}

TEST_F(SearchTest, ARecordingIsNotExactIfItsLinesHaveMoved) {
  FakeSearch& search = Explore(Options("two-callers"));
  const schedule::Schedule schedule = RecordedScheduleOf(
      Bugs().at(0), *search.reference.run, search.session.pool(), search.session.snapshots());
  for (const std::string controller : {"two-callers", "moved-lines"}) {
    FakeSearch again(Options(controller));
    ASSERT_TRUE(again.session.Open().ok());
    EXPECT_EQ(RepeatIn(again.session, schedule).ok(), controller == "two-callers");
  }
}

TEST_F(SearchTest, AnEmptyPlanIsIncomplete) {
  FakeOptions options = Options("good");
  CampaignIn(options).add_faults("paused-leader");
  EXPECT_THAT(Explore(options).exploration.incomplete,
              ElementsAre(HasSubstr("none of the selected")));
}

TEST_F(SearchTest, ALimitBeyondThePlanIncludesSecondCrashes) {
  FakeOptions options = Options("second-crash");
  options.runs_max = 1000;
  Explore(options);
  EXPECT_EQ(Bugs().size(), 1u);
}

TEST_F(SearchTest, EveryScheduleReplaysWithTheSameFaults) {
  FakeOptions options = Options("cached", 2);
  CampaignIn(options).set_upgrade_from("good");
  FakeSearch& search = Explore(options);
  WorkerPool pool(options.pool);
  ASSERT_TRUE(pool.Open().ok());
  Replayer replayer(pool, search.session.snapshots(),
                    {.workload = {"apply edit", "apply edit"}, .upgrade = true});
  for (const RunResult& result : search.exploration.results) {
    const schedule::Run schedule = ScheduleOf(*result.run, search.session.snapshots());
    const auto again = replayer.Follow(schedule, 0, /*any_occurrence=*/true);
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(Describe(again->front()->request), Describe(result.run->request));
    EXPECT_EQ(again->front()->request.faults, result.run->request.faults);
  }
}

TEST_F(SearchTest, EveryScheduleDescribesItsFaultsAsTheSearchDoes) {
  FakeSearch& search = Explore(Options("cached", 2));
  std::set<std::string> kinds;
  for (const RunResult& result : search.exploration.results) {
    const schedule::Run schedule = ScheduleOf(*result.run, search.session.snapshots());
    const RunRequest& request = result.run->request;
    EXPECT_EQ(WithStepLabels({schedule.faults().begin(), schedule.faults().end()},
                             {"apply edit", "apply edit"}),
              request.faults)
        << Describe(request);
    kinds.insert(absl::StrCat(ActionOf(request).name, "/", KindOf(request).holder));
  }
  EXPECT_THAT(kinds, testing::IsSupersetOf({"stale-state/", "rejected-write/", "early-step/",
                                            "early-step/lost-request", "early-step/delayed-watch",
                                            "early-step/disconnected-watch"}));
}

TEST_F(SearchTest, SandboxErrorsAndLimitsMakeTheSearchIncomplete) {
  EXPECT_THAT(Explore(Options("broken-sandbox")).exploration.incomplete,
              ElementsAre(HasSubstr("the disk is full")));
  FakeOptions options = Options("good");
  EXPECT_THAT(Explore(options).exploration.incomplete, IsEmpty());
  CampaignIn(options).set_states_max(2);
  EXPECT_THAT(Explore(options).exploration.incomplete, ElementsAre(HasSubstr("states-max")));
}

TEST_F(SearchTest, DelaysTheRestartOnlyIfTheClusterHasWork) {
  Explore(Options("good"));
  EXPECT_THAT(Injected(kDowntime), ElementsAre(HasSubstr("create Job")));
}

TEST_F(SearchTest, ServesStaleStatesAroundADeletionFromEachConvergencePoint) {
  Explore(Options("cached", 1));
  const std::vector<std::string> stale = Injected(kStaleState);
  for (const char* point : {"idle", "idle after step 1"}) {
    for (const char* write : {"delete Pod", "Task sets"}) {
      EXPECT_THAT(
          stale,
          Contains(HasSubstr(absl::StrCat(
              point, "; then the controller restarts with stale state from before \"", write))));
    }
  }
  EXPECT_THAT(search_->exploration.selection.unplanned,
              Contains(HasSubstr("stale-state from before each write")));
  EXPECT_THAT(stale, Contains(HasSubstr("stale Task objects from before \"the user: apply")));
  Explore(Options("good", 1));
  EXPECT_THAT(Injected(kStaleState), IsEmpty());
}

TEST_F(SearchTest, HidesTheStateBetweenConsecutiveSteps) {
  Explore(Options("good", 2));
  const auto both = HasSubstr("step 1 (apply edit) and step 2 (apply edit)");
  EXPECT_THAT(Injected(kEarlyStep, kDisconnectedWatch.name),
              testing::UnorderedElementsAre(testing::EndsWith("during step 1 (apply edit)"), both,
                                            testing::EndsWith("during step 2 (apply edit)")));
  EXPECT_THAT(Injected(kEarlyStep), Contains(both));
  EXPECT_TRUE(search_->exploration.causes.empty());
}

TEST_F(SearchTest, FollowsEveryRunToTheLastStep) {
  const std::vector<RunResult>& results = Explore(Options("good", 2)).exploration.results;
  EXPECT_GT(results.size(), 10u);
  for (const RunResult& result : results)
    EXPECT_EQ(result.run->converged.back().step(), 2) << Describe(result.run->request);
}

// Describes each run and its differences.
std::vector<std::string> OutcomesOf(const FakeSearch& search) {
  std::vector<std::string> outcomes;
  for (const RunResult& result : search.exploration.results) {
    absl::StrAppend(&outcomes.emplace_back(), Describe(result.run->request),
                    result.run->converged.size());
    for (const Difference& difference : result.differences) outcomes.back() += LineOf(difference);
  }
  return outcomes;
}

TEST_F(SearchTest, TakingTurnsChangesNoResult) {
  FakeOptions options = Options("random-name", 1);
  const std::vector<std::string> alone = OutcomesOf(Explore(options));
  SpareSandboxes spares = {.directory = directory_, .idle = {}};
  options.pool.spares = &spares;
  options.pool.parallel = 2;
  options.pool.backlog_min_ms = 0;
  FakeSearch search(options);
  ASSERT_TRUE(search.Begin().ok());
  Executor executor = search.Queued();
  executor.RunFirst(5);
  search.session.pool().Suspend();
  EXPECT_EQ(spares.idle.size(), 2u);
  EXPECT_EQ(search.session.activity().runs_done, 5u);
  search.exploration = std::move(executor).Finish();
  EXPECT_EQ(OutcomesOf(search), alone);
}

TEST_F(SearchTest, RotatesTheCodesOfRejectedWrites) {
  Explore(Options("good"));
  EXPECT_THAT(Injected(kRejectedWrite),
              testing::UnorderedElementsAre(HasSubstr("403"), HasSubstr("429")));
  EXPECT_THAT(search_->exploration.selection.unplanned,
              Contains(HasSubstr("rejected-write with each status code")));
}

TEST_F(SearchTest, UpgradesAfterEachWriteOfTheOldVersion) {
  FakeOptions options = Options("good");
  CampaignIn(options).set_upgrade_from("good");
  EXPECT_TRUE(Explore(options).exploration.causes.empty());
  CampaignIn(options).set_upgrade_from("renamed");
  Explore(options);
  ASSERT_EQ(Bugs().size(), 1u);
  EXPECT_THAT(Describe(Bugs()[0].request.faults.at(0)), HasSubstr("create Job default/b"));
  CampaignIn(options).set_upgrade_from("exits");
  EXPECT_TRUE(absl::StartsWith(BeginOnce(options).message(), "upgrade-from: "));
}

TEST_F(SearchTest, AcceptsADifferentEndStateAfterAnEarlyStep) {
  Explore(Options("restarting", 1));
  EXPECT_FALSE(Injected(kEarlyStep).empty());
  EXPECT_TRUE(Bugs().empty());
}

TEST_F(SearchTest, InjectsNoFaultsIntoNoOpPeriodicOrElectionWrites) {
  const size_t runs = Explore(Options("good")).exploration.results.size();
  EXPECT_EQ(Explore(Options("repetitive")).exploration.results.size(), runs);
  EXPECT_EQ(Explore(Options("heartbeat")).exploration.results.size(), runs + 3);
  EXPECT_EQ(Injected(kSecondProcess).size(), 1u);
  EXPECT_EQ(Injected(kPausedLeader).size(), 1u);
  EXPECT_TRUE(search_->exploration.untested.empty());
}

TEST_F(SearchTest, ExplainsAFailedReferenceRun) {
  for (const auto& [controller, message] :
       {std::pair(
            "exits",
            "exited with code 7: the sandbox does not run its init container a\n  no such flag"),
        std::pair("never-idle", "did not converge"), std::pair("idle", "made no writes"),
        std::pair("restless",
                  "is in a hot loop: it repeats \"update Task default/a/status\" without a pause, "
                  "and status.seen keeps changing"),
        std::pair("invalid-job", "could not create Job default/a: no image"),
        std::pair("misnamed", "there is no Task default/b to delete")}) {
    FakeOptions options = Options(controller);
    AddStep(options);
    FakeSearch search(std::move(options));
    const absl::Status status = search.Begin();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_TRUE(absl::StrContains(status.message(), message)) << status;
  }
}

TEST_F(SearchTest, ReportsSandboxStartupFailure) {
  FakeOptions options = Options("good");
  options.pool.sandbox = {"/no/such/program"};
  EXPECT_TRUE(absl::StrContains(BeginOnce(options).message(), "cannot start"));
  options.pool.sandbox = {"sleep"};  // Exits immediately because of the unknown flag.
  EXPECT_EQ(BeginOnce(options).code(), absl::StatusCode::kUnavailable);
}

TEST_F(SearchTest, AddsASandboxOnlyIfIsolatedAndBusy) {
  const auto grows = [&](const char* controller, int64_t backlog_min_ms) {
    FakeOptions options = Options(controller);
    options.pool.parallel = 2;
    options.pool.backlog_min_ms = backlog_min_ms;
    Explore(options);
    search_.reset();
    return std::filesystem::exists(directory_ + "/sandbox-1.log");
  };
  EXPECT_FALSE(grows("host-network", 0));
  EXPECT_FALSE(grows("good", 3'600'000));
  EXPECT_TRUE(grows("good", 0));
}

TEST_F(SearchTest, ReusesASandboxUnlessItRefuses) {
  FakeOptions options = Options("good");
  SpareSandboxes spares = {.directory = directory_, .idle = {}};
  options.pool.spares = &spares;
  options.pool.parallel = 1;
  const auto log_after_campaign = [&] {
    EXPECT_TRUE(BeginOnce(options).ok());
    return base::ReadFile(directory_ + "/sandbox-0.log").value_or("");
  };
  EXPECT_EQ(log_after_campaign(), "started\n");
  EXPECT_EQ(log_after_campaign(), "started\n");
  CampaignIn(options).set_seed(7);
  EXPECT_EQ(log_after_campaign(), "started\nstarted\n");
}

TEST_F(SearchTest, StopsWhenInterrupted) {
  volatile std::sig_atomic_t interrupted = 0;
  FakeOptions options = Options("random-name");
  options.pool.interrupted = &interrupted;
  FakeSearch search(options);
  ASSERT_TRUE(search.Begin().ok());
  interrupted = 1;
  search.Explore();
  EXPECT_TRUE(search.session.was_interrupted());
}

}  // namespace
}  // namespace try_
