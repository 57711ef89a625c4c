#include "try/state/positions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"
#include "try/testing/fake_runs.h"

namespace try_::positions_test {
namespace {

std::string TextOf(const std::optional<Position>& position) {
  return position ? absl::StrCat(position->writes(), "/", position->converged()) : "never";
}

std::string EventsOf(const RunRecord& run, const Position& end) {
  std::string events;
  Visit(run, end,
        {[&](const protocol::Start&) { events += 'S'; },
         [&](const protocol::Converged&) { events += '.'; },
         [&](size_t at) { events += run.writes[at].name(); }});
  return events;
}

// Returns the position of a further fault after one that has fired at `last`, if that is set.
std::string Further(const Trigger& trigger, const std::string& script,
                    const std::optional<Position>& last = {}, const Trigger& at = WhileIdle(0)) {
  RunRecord run = ScriptedRun(script);
  if (last) AddFired(kRace.At(at), *last, run);
  std::vector<WriteTarget> targets;
  for (const WriteRecord& write : run.writes) targets.emplace_back().set_name(write.name());
  return TextOf(FurtherPositionOf(trigger, run, targets));
}

WriteTarget Named(const std::string& name) {
  WriteTarget target;
  target.set_name(name);
  return target;
}

TEST(PositionsTest, APointPrecedesTheWritesThatFollowIt) {
  const RunRecord run = ScriptedRun("Sab.Uc.");
  EXPECT_EQ(TextOf(PositionAfterWrite(run, 1)), "2/0");
  EXPECT_EQ(TextOf(PositionAfterPoint(run, 0)), "2/1");
  EXPECT_EQ(TextOf(PositionAfterWrite(run, 2)), "3/1");
  EXPECT_EQ(TextOf(EndOf(run)), "4/2");
  EXPECT_TRUE(IsUpTo(MakePosition(2, 0), MakePosition(2, 1)));
  EXPECT_TRUE(IsUpTo(MakePosition(2, 1), MakePosition(2, 1)));
  EXPECT_FALSE(IsUpTo(MakePosition(2, 1), MakePosition(2, 0)));
  EXPECT_FALSE(IsUpTo(MakePosition(3, 1), MakePosition(2, 1)));
}

TEST(PositionsTest, OnlyTheMomentJustAfterAPointHasThatPointAndItsState) {
  const RunRecord run = ScriptedRun("Sab.Uc.");
  EXPECT_EQ(PointAt(run, MakePosition(2, 1)), &run.converged[0]);
  EXPECT_EQ(PointAt(run, MakePosition(2, 0)), nullptr);
  EXPECT_EQ(PointAt(run, MakePosition(3, 1)), nullptr);
  EXPECT_EQ(StateAt(run, {}), "S");
  EXPECT_EQ(StateAt(run, MakePosition(2, 0)), "Sab");
  EXPECT_EQ(StateAt(run, MakePosition(2, 1)), "Sab.");
  EXPECT_EQ(StateAt(run, MakePosition(3, 1)), "Sab.U");
}

TEST(PositionsTest, AStepHasSeveralPointsAfterARestartAndNoneIfItIsCutShort) {
  const RunRecord run = ScriptedRun("Sa.S.UUb.");
  EXPECT_EQ(LastPointAfter(0, run), &run.converged[1]);
  EXPECT_EQ(LastPointAfter(1, run), nullptr);
  EXPECT_EQ(LastPointAfter(2, run), &run.converged[2]);
}

TEST(PositionsTest, AWriteBelongsToTheLastStartBeforeIt) {
  const RunRecord run = ScriptedRun("SabSSc.");
  EXPECT_EQ(&StartBefore(run, 1), &run.starts[0]);
  EXPECT_EQ(&StartBefore(run, 2), &run.starts[2]);
  EXPECT_EQ(WritesUntilRestart(run, 0), 2u);
  EXPECT_EQ(WritesUntilRestart(run, 1), 2u);
  EXPECT_EQ(WritesUntilRestart(run, 2), 3u);
}

TEST(PositionsTest, VisitsTheEventsInTheirOrder) {
  for (const char* script : {"S", "S.", "Sab.Uc.", "SaSb.", "Sa.S.U.", "SaS.S.", "SaSSb", "Sa.S"}) {
    const RunRecord run = ScriptedRun(script);
    EXPECT_EQ(EventsOf(run, EndOf(run)), script);
  }
}

TEST(PositionsTest, VisitsNothingBeyondTheEnd) {
  const RunRecord run = ScriptedRun("Sab.UcSd.");
  EXPECT_EQ(EventsOf(run, {}), "S");
  EXPECT_EQ(EventsOf(run, MakePosition(2, 0)), "Sab");
  EXPECT_EQ(EventsOf(run, MakePosition(2, 1)), "Sab.");
  EXPECT_EQ(EventsOf(run, MakePosition(5, 1)), "Sab.UcSd");
}

TEST(PositionsTest, AFurtherFaultWaitsForTheEffectOfTheLastOne) {
  RunRecord run = ScriptedRun("Sabc.");
  EXPECT_EQ(TextOf(AfterLastFault(run)), "0/0");
  AddFired(kConflict.At(BeforeWrite({})), MakePosition(1, 0), run);
  EXPECT_EQ(TextOf(AfterLastFault(run)), "1/0");
  run.injections[0].set_writes_before_effect(2);
  EXPECT_EQ(TextOf(AfterLastFault(run)), "2/0");
  run.injections[0].set_fired(false);
  EXPECT_EQ(TextOf(AfterLastFault(run)), "3/1");
}

TEST(FurtherPositionTest, IsTheNextWriteWithTheTarget) {
  EXPECT_EQ(Further(AfterWrite(Named("a")), "Sab.Sa."), "1/0");
  EXPECT_EQ(Further(AfterWrite(Named("a")), "Sab.Sa.", MakePosition(1, 0)), "3/1");
  EXPECT_EQ(Further(BeforeWrite(Named("b")), "Sab.Sa.", MakePosition(1, 0)), "2/0");
  EXPECT_EQ(Further(BeforeWrite(Named("b")), "Sab.Sa.", MakePosition(2, 0)), "never");
}

TEST(FurtherPositionTest, IsTheNextPointOfTheStep) {
  EXPECT_EQ(Further(WhileIdle(0), "Sa.S.Ub."), "1/1");
  EXPECT_EQ(Further(WhileIdle(0), "Sa.S.Ub.", MakePosition(1, 1)), "1/2");
  EXPECT_EQ(Further(AfterConvergence(1), "Sa.S.Ub.", MakePosition(1, 1)), "3/3");
  EXPECT_EQ(Further(WhileIdle(0), "Sa.S.Ub.", MakePosition(2, 2)), "never");
  EXPECT_EQ(Further(WhileIdle(0), "SaUb."), "never");
}

TEST(FurtherPositionTest, AStepFollowsAPointOrComesWithoutOne) {
  EXPECT_EQ(Further(BeforeStep(1), "Sa.Ub."), "1/1");
  EXPECT_EQ(Further(BeforeStep(1), "SaUb."), "2/0");
  EXPECT_EQ(Further(BeforeStep(1), "SaUb.", MakePosition(2, 0)), "never");
  EXPECT_EQ(Further(BeforeStep(2), "SaUb"), "never");
}

TEST(FurtherPositionTest, TheStartFollowsOnlyFaultsAtTheStart) {
  for (const Trigger& trigger : {AtStart(), BeforeStep(0)}) {
    EXPECT_EQ(Further(trigger, "Sa."), "0/0");
    EXPECT_EQ(Further(trigger, "Sa.", Position(), AtStart()), "0/0");
    EXPECT_EQ(Further(trigger, "Sa.", Position(), BeforeWrite({})), "never");
  }
  EXPECT_EQ(Further(AtRestart(), "SaSbSc.", MakePosition(2, 0)), "2/0");
}

}  // namespace
}  // namespace try_::positions_test
