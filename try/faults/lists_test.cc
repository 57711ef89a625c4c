#include "try/faults/lists.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "try/faults/actions.h"
#include "try/testing/fake_runs.h"

namespace try_::lists_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

WriteTarget Creation() {
  WriteTarget write;
  write.set_verb("create");
  write.set_kind("Job");
  write.set_name("a");
  write.set_occurrence(1);
  return write;
}

class FaultListTest : public testing::Test {
 protected:
  FaultListTest() {
    held_.set_step_labels("step 1 (apply edit)");
    downtime_.set_seconds(60);
  }

  // Returns a run in which a fault has hit each write x.
  static RunRecord RunOf(const std::string& script) {
    RunRecord run = ScriptedRun(script);
    for (WriteRecord& write : run.writes) write.set_faulted(write.name() == "x");
    return run;
  }

  Fault crash_ = kCrash.At(AfterWrite(Creation())), downtime_ = kDowntime.At(AtRestart());
  Fault lost_ = kLostRequest.At(BeforeWrite(Creation())), held_ = kEarlyStep.At(WhileHeldUp(0));
  Fault shutdown_ = kShutdown.At(AfterWrite(Creation())), outage_ = kApiOutage.At(WhileIdle(0));
};

TEST_F(FaultListTest, AShutdownIsAStopButNoCrash) {
  EXPECT_TRUE(IsCrash(crash_));
  EXPECT_TRUE(IsCrash(kUpgrade.At(WhileIdle(0))));
  EXPECT_FALSE(IsCrash(shutdown_));
  EXPECT_EQ(CountStops({{lost_, shutdown_, crash_, downtime_}}), 2u);
  EXPECT_EQ(CountStops({{lost_, outage_}}), 0u);
}

TEST_F(FaultListTest, AFaultThatFollowsFromTheLastOneHasNoMomentOfItsOwn) {
  const Faults faults = {lost_, held_, crash_, downtime_, lost_};
  EXPECT_EQ(CountIndependent({faults}), 3u);
  for (size_t at = 0; at < faults.size(); ++at) EXPECT_EQ(IsHolder(faults, at), at == 0) << at;
}

TEST_F(FaultListTest, FindsAFaultByItsTrait) {
  const RunRequest request = With({{lost_}}, {outage_, crash_});
  EXPECT_EQ(ClusterFaultIn(request), &request.faults[1]);
  EXPECT_EQ(FaultThat(&FaultAction::fails_write, request), &request.faults[0]);
  EXPECT_EQ(ClusterFaultIn({{lost_, crash_}}), nullptr);
}

TEST_F(FaultListTest, TheLastProcessHasNoFaultFromBeforeItsStart) {
  EXPECT_EQ(FaultOfLastProcess({{crash_, lost_}}), lost_);
  EXPECT_EQ(FaultOfLastProcess({{lost_, crash_}}), Fault());
  EXPECT_EQ(FaultOfLastProcess({}), Fault());
}

TEST_F(FaultListTest, APrefixHasTheFaultsThatHaveBegunAndTheSameSeed) {
  RunRecord run = RunOf("SxaSb.");
  run.request.seed = 7;
  AddFired(lost_, {}, run);
  AddFired(crash_, MakePosition(2, 0), run);
  run.request.faults.push_back(outage_);
  run.injections.emplace_back();
  EXPECT_THAT(RequestUpTo(run, MakePosition(1, 0)).faults, ElementsAre(lost_));
  EXPECT_THAT(RequestUpTo(run, MakePosition(2, 0)).faults, ElementsAre(lost_, crash_));
  EXPECT_THAT(RequestUpTo(run, MakePosition(3, 1)).faults, ElementsAre(lost_, crash_));
  EXPECT_EQ(RequestUpTo(run, {}).seed, 7u);
}

TEST_F(FaultListTest, EachFaultHitsOnlyItsOwnWrites) {
  RunRecord run = RunOf("Saxxbxc.");
  AddFired(kRejectedWrite.At(BeforeWrite(Creation())), MakePosition(1, 0), run);
  AddFired(kLostResponse.At(AfterWrite(Creation())), MakePosition(5, 0), run);
  run.request.faults.push_back(lost_);
  run.injections.emplace_back();
  EXPECT_THAT(WritesHitBy(0, run), ElementsAre(1, 2));
  EXPECT_THAT(WritesHitBy(1, run), ElementsAre(4));
  EXPECT_THAT(WritesHitBy(2, run), IsEmpty());
}

TEST_F(FaultListTest, ACrashHitsTheWriteThatItFollows) {
  RunRecord run = RunOf("SxaSx.S.");
  AddFired(lost_, {}, run);
  AddFired(crash_, MakePosition(2, 0), run);
  AddFired(lost_, MakePosition(2, 0), run);
  AddFired(kCrash.At(WhileIdle(0)), MakePosition(3, 1), run);
  EXPECT_THAT(WritesHitBy(0, run), ElementsAre(0));
  EXPECT_THAT(WritesHitBy(1, run), ElementsAre(1));
  EXPECT_THAT(WritesHitBy(2, run), ElementsAre(2));
  EXPECT_THAT(WritesHitBy(3, run), IsEmpty());
}

TEST_F(FaultListTest, AFaultAndACrashMayHitTheSameWrite) {
  RunRecord run = RunOf("SaxSb.");
  AddFired(kConflict.At(BeforeWrite(Creation())), MakePosition(1, 0), run);
  AddFired(crash_, MakePosition(2, 0), run);
  EXPECT_THAT(WritesHitBy(0, run), ElementsAre(1));
  EXPECT_THAT(WritesHitBy(1, run), ElementsAre(1));
}

TEST_F(FaultListTest, AnEarlyStepAndItsHolderShareAClause) {
  EXPECT_THAT(
      FaultsIn({{lost_, held_, crash_}}),
      ElementsAre("the request \"create Job a\" is lost, and the user applies step 1 (apply edit) "
                  "before its retry",
                  "the controller crashes after \"create Job a\""));
  EXPECT_EQ(ClausesOf({lost_, held_, crash_}).at(1).index, 2u);
}

TEST_F(FaultListTest, NamesANewPodUnlessTheNextFaultImpliesIt) {
  const testing::Matcher<std::string> replaced = testing::HasSubstr("its Pod is replaced");
  EXPECT_THAT(Describe(RunRequest{{crash_}}), testing::Not(replaced));
  crash_.set_replaces_pod(true);
  EXPECT_THAT(Describe(RunRequest{{crash_, lost_}}), replaced);
  EXPECT_THAT(Describe(RunRequest{{crash_, downtime_}}), testing::Not(replaced));
}

TEST_F(FaultListTest, DescribesARunInOneLine) {
  EXPECT_EQ(Describe(RunRequest{}), "no faults");
  EXPECT_EQ(Describe(RunRequest{.faults = {kUpgrade.At(WhileIdle(0))}, .old_version = true}),
            "the old version runs; then the controller crashes while idle");
  EXPECT_EQ(Describe(RunRequest{.faults = {lost_}, .walk = 3}),
            "walk 3: the request \"create Job a\" is lost");
}

}  // namespace
}  // namespace try_::lists_test
