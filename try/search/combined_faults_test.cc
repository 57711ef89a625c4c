// Tests runs with several faults against the controllers of try/testing/fake_sandbox.cc: how the
// plan and the random walks make them, and how they are shrunk and replayed.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/temp_directory.h"
#include "try/search/recording.h"
#include "try/search/shrink.h"
#include "try/search/test_util.h"

namespace try_::combined_faults_test {
namespace {

using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

std::vector<std::string> ActionsIn(const RunRecord& run) {
  std::vector<std::string> actions;
  for (const Fault& fault : run.request.faults) actions.push_back(fault.action());
  return actions;
}

bool IsStuck(const RunRecord& run) { return run.end == RunRecord::End::kTimeout; }

// Returns the controller's write with this number among those with its verb, in the first step.
WriteTarget Nth(uint32_t occurrence, const std::string& verb) {
  WriteTarget write;
  write.set_verb(verb);
  write.set_kind(verb == "create" ? "Job" : "Task");
  write.set_namespace_("default");
  write.set_name("a");
  if (verb == "update") write.set_subresource("status");
  write.set_occurrence(occurrence);
  return write;
}

class CombinedFaultsTest : public testing::Test {
 protected:
  CombinedFaultsTest() { options_.pool.parallel = 1; }

  void Select(const std::vector<std::string>& faults) {
    CampaignIn(options_).mutable_faults()->Assign(faults.begin(), faults.end());
  }

  void Begin(const std::string& controller) {
    search_.reset();
    search_ = std::make_unique<FakeSearch>(WithFake({controller}, directory_.name(), options_));
    ASSERT_TRUE(search_->Begin().ok());
  }

  const Exploration& Explore(const std::string& controller) {
    Begin(controller);
    search_->Explore();
    return search_->exploration;
  }

  std::vector<const RunRecord*> Bugs() const {
    std::vector<const RunRecord*> runs;
    for (const RunResult& result : search_->exploration.results) {
      if (HasError(result.differences)) runs.push_back(result.run);
    }
    return runs;
  }

  // Returns the runs of the search that have at least this many faults with a moment of their own.
  std::vector<RunRequest> RunsWith(size_t faults) const {
    std::vector<RunRequest> requests;
    for (const RunResult& result : search_->exploration.results) {
      if (CountIndependent(result.run->request) >= faults) requests.push_back(result.run->request);
    }
    return requests;
  }

  Replayer NewReplayer() {
    Session& session = search_->session;
    return {session.pool(), session.snapshots(), PlannerOptionsOf(session)};
  }

  // Executes the faults as a schedule's.
  absl::StatusOr<std::vector<const RunRecord*>> Follow(const Faults& faults,
                                                       bool any_occurrence = false) {
    schedule::Run saved;
    saved.mutable_faults()->Assign(faults.begin(), faults.end());
    return NewReplayer().Follow(saved, /*seed=*/0, any_occurrence);
  }

  const Fault lost_ = kLostRequest.At(BeforeWrite(Nth(1, "create")));
  // After `lost_`, that write is the one by which "fragile" sets its phase.
  const Fault crash_ = kCrash.At(AfterWrite(Nth(2, "update")));
  const base::TempDirectory directory_{{testing::TempDir()}};
  FakeOptions options_;
  std::unique_ptr<FakeSearch> search_;
};

using RecoveryTest = CombinedFaultsTest;

TEST_F(RecoveryTest, ACrashHitsTheRecoveryFromAFaultOfTheApiOrTheCluster) {
  for (const std::string fault : {"lost-request", "api-outage"}) {
    Select({"crash", fault});
    Explore("fragile");
    ASSERT_THAT(Bugs(), Not(IsEmpty())) << fault;
    for (const RunRecord* bug : Bugs()) EXPECT_THAT(ActionsIn(*bug), ElementsAre(fault, "crash"));
    Explore("sturdy");
    EXPECT_THAT(RunsWith(2), Not(IsEmpty())) << fault;
    EXPECT_THAT(RunsWith(3), IsEmpty()) << fault;
    EXPECT_THAT(Bugs(), IsEmpty()) << fault;
  }
}

TEST_F(RecoveryTest, ARecoveryWithoutANewKindOfWriteGetsNoCrash) {
  Select({"crash", "lost-request", "api-outage"});
  Explore("good");
  EXPECT_THAT(RunsWith(1), Not(IsEmpty()));
  EXPECT_THAT(RunsWith(2), IsEmpty());
}

TEST_F(RecoveryTest, GetsNoCrashUnlessThatIsSelected) {
  Select({"lost-request"});
  Explore("fragile");
  EXPECT_THAT(RunsWith(1), Not(IsEmpty()));
  EXPECT_THAT(RunsWith(2), IsEmpty());
}

using ListReplayTest = CombinedFaultsTest;

TEST_F(ListReplayTest, ShowsTheBugUntilItIsFixed) {
  for (const std::string controller : {"fragile", "sturdy"}) {
    Begin(controller);
    const auto runs = Follow({lost_, crash_});
    ASSERT_TRUE(runs.ok()) << runs.status();
    ASSERT_THAT(*runs, SizeIs(1));
    EXPECT_THAT(ActionsIn(*runs->front()), ElementsAre("lost-request", "crash"));
    EXPECT_EQ(IsStuck(*runs->front()), controller == "fragile");
  }
}

TEST_F(ListReplayTest, NamesTheFaultWhoseWriteIsGoneOrHasPassed) {
  Begin("good");
  EXPECT_THAT(Follow({lost_, crash_}).status().message(),
              HasSubstr("did not occur: the controller crashes after \"update Task"));
  const Fault first_update = kCrash.At(AfterWrite(Nth(1, "update")));
  EXPECT_TRUE(Follow({lost_, first_update}).ok());
  EXPECT_THAT(Follow({first_update, lost_}).status().message(),
              HasSubstr("did not occur: the request \"create Job default/a\" is lost"));
}

TEST_F(ListReplayTest, TriesTheOtherOccurrencesAfterTheRecordedOne) {
  Begin("fragile");
  const auto runs = Follow({lost_, crash_}, /*any_occurrence=*/true).value();
  ASSERT_THAT(runs, SizeIs(3));
  for (const RunRecord* run : runs) EXPECT_EQ(IsStuck(*run), run == runs[0]);
}

TEST_F(ListReplayTest, AFaultAtTheRestartMayFollowAShutdown) {
  AddStep(options_);
  Begin("good");
  Fault step = kEarlyStep.At(AtRestart());
  step.set_steps(1);
  const auto runs = Follow({kShutdown.At(AfterWrite(Nth(1, "create"))), step});
  ASSERT_TRUE(runs.ok()) << runs.status();
  EXPECT_THAT(ActionsIn(*runs->front()), ElementsAre("shutdown", "early-step"));
}

class ShrinkTest : public CombinedFaultsTest {
 protected:
  // Returns the fewest of the faults with which the controller is still stuck.
  const RunRecord& Shrunk(const std::string& controller, const Faults& faults) {
    Begin(controller);
    const RunRecord& run = *Follow(faults).value().at(0);
    EXPECT_TRUE(IsStuck(run));
    Replayer replayer = NewReplayer();
    return *Shrink(run, *search_->reference.run, replayer, IsStuck);
  }
};

TEST_F(ShrinkTest, KeepsTheFaultsThatAreNeeded) {
  EXPECT_THAT(ActionsIn(Shrunk("fragile", {lost_, crash_})), ElementsAre("lost-request", "crash"));
}

TEST_F(ShrinkTest, DropsAllOthers) {
  const Fault after_creation = kCrash.At(AfterWrite(Nth(1, "create")));
  EXPECT_THAT(ActionsIn(Shrunk("stuck", {RaceWith(1), lost_, lost_, after_creation})),
              ElementsAre("crash"));
  const Fault response = kLostResponse.At(AfterWrite(Nth(1, "update")));
  EXPECT_THAT(ActionsIn(Shrunk("fragile", {RaceWith(1), lost_, response, crash_})),
              ElementsAre("lost-request", "crash"));
}

TEST_F(ShrinkTest, DropsAFaultAtTheRestartAndKeepsItsCrash) {
  Fault downtime = kDowntime.At(AtRestart());
  downtime.set_seconds(60);
  EXPECT_THAT(ActionsIn(Shrunk("fragile", {lost_, crash_, downtime})),
              ElementsAre("lost-request", "crash"));
}

TEST_F(ShrinkTest, FindsAWriteThatHasAnotherNumberWithoutAnEarlierFault) {
  Fault outage = kApiOutage.At(WhileIdle(0));
  outage.set_seconds(300);
  const RunRecord& run =
      Shrunk("fragile", {lost_, outage, kCrash.At(AfterWrite(Nth(4, "update")))});
  ASSERT_THAT(run.request.faults, SizeIs(2));
  EXPECT_EQ(AsScheduled(run.request.faults[1]), crash_);
}

class WalkTest : public CombinedFaultsTest {
 protected:
  WalkTest() { options_.walks = 8; }

  // Returns the description of each walk's last run, by its number.
  std::map<uint32_t, std::string> Walks(const std::string& controller) {
    Explore(controller);
    std::map<uint32_t, std::string> walks;
    for (const RunRequest& run : RunsWith(1))
      EXPECT_TRUE(walks.emplace(run.walk, Describe(run)).second);
    return walks;
  }
};

TEST_F(WalkTest, DependsOnTheSeedButNotOnShardsOrSandboxes) {
  AddStep(options_);
  const std::map<uint32_t, std::string> walks = Walks("sturdy");
  EXPECT_THAT(walks, SizeIs(8));
  options_.pool.parallel = 2;
  options_.pool.backlog_min_ms = 0;
  std::map<uint32_t, std::string> of_shards;
  for (const uint32_t number : {1u, 2u}) {
    options_.shard = {number, 2};
    const std::map<uint32_t, std::string> part = Walks("sturdy");
    EXPECT_THAT(part, SizeIs(4));
    of_shards.insert_range(part);
  }
  EXPECT_EQ(of_shards, walks);
  options_.shard = {};
  CampaignIn(options_).set_seed(2);
  EXPECT_NE(Walks("sturdy"), walks);
}

TEST_F(WalkTest, WorkloadsAndShardsDivideTheWalksExactly) {
  std::multiset<uint32_t> all;
  for (const uint32_t number : {1u, 2u}) {
    options_.shard = {number, 2};
    Begin("good");
    for (size_t workload = 0; workload < 3; ++workload) {
      const Selection selection = SelectWalks(7, workload, 3, search_->session);
      EXPECT_THAT(selection.walks, Not(IsEmpty()));
      all.insert_range(selection.walks);
    }
  }
  EXPECT_THAT(all, ElementsAre(1, 2, 3, 4, 5, 6, 7));
}

TEST_F(WalkTest, ACorrectControllerPassesAndEachWalkIsAValidScheduleThatReplays) {
  AddStep(options_);
  AddStep(options_);
  options_.walks = 20;
  const Exploration& found = Explore("sturdy");
  EXPECT_THAT(found.causes, IsEmpty());
  EXPECT_THAT(found.incomplete, IsEmpty());
  EXPECT_THAT(RunsWith(3), Not(IsEmpty()));
  EXPECT_THAT(RunsWith(5), IsEmpty());
  for (const RunResult& result : found.results) {
    const RunRequest& request = result.run->request;
    SCOPED_TRACE(Describe(request));
    const schedule::Run saved = ScheduleOf(*result.run, search_->session.snapshots());
    for (int at = 0; at < saved.faults_size(); ++at)
      EXPECT_EQ(CheckScheduledFault(saved, at, /*steps=*/2), absl::OkStatus());
    const auto again = NewReplayer().Follow(saved, /*seed=*/0, /*any_occurrence=*/false);
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(again->front()->request, request);
  }
}

TEST_F(WalkTest, HasOnlySelectedFaultsAndAtMostOneOfTheCluster) {
  Select({"api-outage", "lost-request"});
  options_.walks = 12;
  std::set<int64_t> outages;
  for (const RunResult& result : Explore("good").results) {
    const std::vector<std::string> actions = ActionsIn(*result.run);
    EXPECT_THAT(actions, Each(testing::AnyOf("api-outage", "lost-request")));
    outages.insert(std::ranges::count(actions, "api-outage"));
  }
  EXPECT_THAT(outages, ElementsAre(0, 1));
  EXPECT_THAT(RunsWith(2), Not(IsEmpty()));
}

TEST_F(WalkTest, FindsABugThatNeedsTwoFaultsShrinksItAndRecordsIt) {
  Select({"crash", "lost-request"});
  options_.walks = 100;  // About one in thirty hits both writes.
  const std::map<uint32_t, std::string> walks = Walks("fragile");
  ASSERT_THAT(search_->exploration.causes, SizeIs(1)) << testing::PrintToString(walks);
  ASSERT_THAT(Bugs(), Not(IsEmpty()));
  for (const RunRecord* bug : Bugs())
    EXPECT_THAT(ActionsIn(*bug), ElementsAre("lost-request", "crash"));
  const RunRequest found = Bugs()[0]->request;
  const schedule::Schedule schedule = RecordedScheduleOf(
      *Bugs()[0], *search_->reference.run, search_->session.pool(), search_->session.snapshots());
  Begin("fragile");
  Session& session = search_->session;
  const auto again =
      Repeat(schedule, PlannerOptionsOf(session), session.pool(), session.snapshots());
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_TRUE(IsStuck(*again->run));
  EXPECT_EQ(Describe(again->run->request), Describe(found));
}

TEST_F(WalkTest, TheTimeBudgetEndsThemWithoutAnErrorUnlessNoneHasBegun) {
  for (const int checks : {0, 6, 1000}) {
    options_.on.is_out_of_time = [left = checks]() mutable { return left-- <= 0; };
    const Exploration& found = Explore("good");
    EXPECT_EQ(found.has_walks_left, checks < 1000);
    EXPECT_EQ(RunsWith(1).empty(), checks == 0);
    EXPECT_THAT(found.untested, IsEmpty());
    EXPECT_THAT(found.incomplete, SizeIs(checks == 0 ? 1 : 0));
    EXPECT_THAT(found.incomplete, Each(HasSubstr("the time budget ran out")));
  }
}

TEST_F(WalkTest, IsIncompleteIfNoFaultFires) {
  Select({"lost-request"});
  EXPECT_THAT(Explore("misses").incomplete, ElementsAre("no walk has had a fault"));
}

}  // namespace
}  // namespace try_::combined_faults_test
