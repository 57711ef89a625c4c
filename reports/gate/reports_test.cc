// Tests of scenario verdicts and cause grouping.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/text_format.h"
#include "model/judge/properties.h"
#include "reports/gate/causes.h"
#include "reports/gate/summarize.h"
#include "reports/gate/tests.h"
#include "reports/test_util.h"

namespace reports {
namespace {

TEST(CausesTest, OneLineThatBreaksManyScenariosIsOneCause) {
  GateReport report;
  for (const char* name : {"one", "two", "three"}) {
    ScenarioReport* scenario = report.add_scenarios();
    scenario->set_scenario(name);
    AddViolation("unmarked-apply-has-no-job", "a.cc:5", name[0] == 'o' ? 1 : 0, *scenario);
  }
  AddViolation("no-spin", "b.cc:7", 0, *report.mutable_scenarios(2));
  GatherCauses(report);
  ASSERT_EQ(report.causes_size(), 2);
  const CauseReport& cause = report.causes(0);
  EXPECT_EQ(cause.seen_in_size(), 3);
  EXPECT_EQ(cause.scenario(), "two") << "the simplest run";
  EXPECT_EQ(cause.expected(),
            model::InfoOf(model::PropertyNamed("unmarked-apply-has-no-job")).definition);
  EXPECT_EQ(cause.where(0).source(), "a.cc:5");
  EXPECT_EQ(report.causes(1).property(), "no-spin");
  EXPECT_EQ(report.scenarios(0).violations(0).cause(), 1u);
  EXPECT_FALSE(report.scenarios(0).violations(0).has_timeline()) << "each run is kept once";
}

TEST(CausesTest, OneRunThatBreaksTwoPropertiesIsOneCause) {
  GateReport report;
  ScenarioReport* scenario = report.add_scenarios();
  scenario->set_scenario("one");
  AddViolation("every-verdict-is-sound", "a.cc:5", 0, *scenario);
  ViolationReport& both = AddViolation("unmarked-apply-has-no-job", "b.cc:7", 1, *scenario);
  both.mutable_timeline()->mutable_steps(0)->add_violations()->set_property(
      "every-verdict-is-sound");
  GatherCauses(report);
  ASSERT_EQ(report.causes_size(), 1);
  EXPECT_EQ(report.causes(0).property(), "unmarked-apply-has-no-job")
      << "the more specific property";
  EXPECT_EQ(report.causes(0).also_violates(0), "every-verdict-is-sound");
}

TEST(CausesTest, EachGuaranteeOfACauseKeepsASchedule) {
  GateReport report;
  ScenarioReport& scenario = *report.add_scenarios();
  for (const char* property : {"status-is-true", "sql-runs-once", "no-spin"})
    AddViolation(property, "a.cc:5", 0, scenario).set_schedule(property);
  GatherCauses(report);
  ASSERT_EQ(report.causes_size(), 1);
  EXPECT_EQ(report.causes(0).schedule(), "sql-runs-once");
  ASSERT_EQ(report.causes(0).other_harms_size(), 1) << "no-spin is an invariant";
  EXPECT_EQ(report.causes(0).other_harms(0).schedule(), "status-is-true");
}

TEST(CausesTest, AHangLeadsAndNamesTheRuleThatKeepsWaiting) {
  GateReport report;
  ScenarioReport& scenario = *report.add_scenarios();
  AddViolation("unmarked-apply-has-no-job", "a.cc:5", 0, scenario);
  ViolationReport& hang = *scenario.add_violations();
  hang.set_property("recovery-ends");
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(
      steps { about: "schema/a" events { kind: REQUEST writes: "claim-written" source: "b.cc:1" } }
      cycle {
        text: "schema/a never recovers"
        loop { about: "schema/a" events { kind: RULE text: "wait" source: "b.cc:2" }
                                 events { kind: END source: "b.cc:3" } }
        loop { about: "schema/b" events { kind: RULE text: "rest" source: "b.cc:4" } }
      })",
                                                            hang.mutable_timeline()));
  GatherCauses(report);
  EXPECT_EQ(report.causes(0).level(), "guarantee");
  EXPECT_EQ(report.causes(0).where(0).what(), "keeps waiting under the rule wait");
  EXPECT_EQ(report.causes(0).where(0).source(), "b.cc:3");
}

TEST(CausesTest, NamesTheFailedWriteBeforeTheViolatingOne) {
  GateReport report;
  ViolationReport& violation = *report.add_scenarios()->add_violations();
  violation.set_property("unmarked-apply-has-no-job");
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(
      steps {
        events { kind: REQUEST text: "PATCH status" response: "409" source: "a.cc:1" }
        events { kind: REQUEST text: "POST jobs" source: "a.cc:2" }
        violations { property: "unmarked-apply-has-no-job" event: 1 }
      })",
                                                            violation.mutable_timeline()));
  GatherCauses(report);
  ASSERT_EQ(report.causes(0).where_size(), 2);
  EXPECT_EQ(report.causes(0).where(1).what(),
            "before that it requests \"PATCH status\", and gets an error (409)");
}

TEST(CausesTest, AHarmLeadsWithTheLineOfTheFirstSignThatTheRunItselfHas) {
  engine::Timeline timeline;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(
      steps { violations { property: "one-job-per-claim" event: -1 after_restart: true } }
      steps { events { kind: REQUEST does: "creates the Job" source: "sign.cc:1" }
              violations { property: "unmarked-apply-has-no-job" text: "no mark" event: 0 } }
      steps { events { kind: REQUEST does: "drops the claim" source: "harm.cc:2" }
              violations { property: "claim-or-record" event: 0 } })",
                                                            &timeline));
  const CauseReport cause = CauseOf("claim-or-record", "a harm", timeline);
  EXPECT_EQ(cause.first_sign(), "no mark");
  ASSERT_EQ(cause.where_size(), 2);
  EXPECT_EQ(cause.where(0).source(), "sign.cc:1");
  EXPECT_EQ(cause.where(1).source(), "harm.cc:2");
}

TEST(CausesTest, TheTitleStatesTheClauseThatFailed) {
  GateReport report;
  AddViolation("only-the-authorized-plan", "a.cc:5", 0, *report.add_scenarios())
      .set_text("migration/a: an approval was admitted; some advice");
  GatherCauses(report);
  EXPECT_EQ(report.causes(0).title(), "migration/a: an approval was admitted.");
}

std::string VerdictOf(engine::Ended ended, bool violated, bool unreached) {
  model::CheckResult result;
  result.ended = ended;
  if (violated) result.violations.emplace_back();
  if (unreached) result.unreached.push_back("keep-a-run-through-a-rotation");
  return Summarize(result).verdict();
}

TEST(SummarizeTest, LimitBeforeAGoalIsUndecided) {
  EXPECT_EQ(VerdictOf(engine::Ended::kExhaustive, false, false), kReadable);
  EXPECT_EQ(VerdictOf(engine::Ended::kFaultBound, false, false), kReadable);
  EXPECT_EQ(VerdictOf(engine::Ended::kExhaustive, false, true), kUnreached);
  EXPECT_EQ(VerdictOf(engine::Ended::kFaultBound, false, true), kUnreached);
  for (const engine::Ended limit :
       {engine::Ended::kStates, engine::Ended::kMemory, engine::Ended::kInterrupted}) {
    EXPECT_EQ(VerdictOf(limit, false, false), kUndecided);
    EXPECT_EQ(VerdictOf(limit, false, true), kUndecided);
    EXPECT_EQ(VerdictOf(limit, true, true), kUnreadable);
  }
}

TEST(TestsTest, ATestIsFoundHoweverItsLineIsBroken) {
  const auto holds = [](const char* source) { return HoldsTest(source, "GatesTest", "Blocks"); };
  EXPECT_TRUE(holds("TEST_F(GatesTest,\n       Blocks) {"));
  EXPECT_TRUE(holds("  TEST(GatesTest, Blocks) {"));
  EXPECT_TRUE(holds("RC_GTEST_PROP(GatesTest, Blocks,\n              (bool late)) {"));
  EXPECT_FALSE(holds("TEST(GatesTest, BlocksNothing) {"));
  EXPECT_FALSE(holds("RC_GTEST_PROP(GatesTest, BlocksNothing, ()) {"));
  EXPECT_FALSE(holds("EXPECT(GatesTest, Blocks)"));
}

}  // namespace
}  // namespace reports
