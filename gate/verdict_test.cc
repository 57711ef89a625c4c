#include "gate/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "base/command.h"
#include "model/judge/properties.h"
#include "reports/gate/result.h"
#include "reports/gate/summarize.h"
#include "reports/render/gate_text.h"
#include "reports/result.h"

namespace gate {
namespace {

// The report of a gate in which nothing was wrong.
reports::GateReport Good() {
  reports::GateReport report;
  report.mutable_canary()->set_caught(true);
  reports::ScenarioReport* scenario = report.add_scenarios();
  scenario->set_verdict(reports::kReadable);
  for (uint32_t number = 0; number < model::Properties().size(); ++number) {
    scenario->add_properties()->set_premises(1);
  }
  reports::Total(report);
  return report;
}

// Returns the exit code, and expects `verdict` in the report and on the terminal.
int CodeOf(reports::GateReport report, const std::string& verdict) {
  const int code = Conclude(report);
  EXPECT_EQ(report.verdict(), verdict);
  EXPECT_NE(reports::GateText(reports::ResultOf(report))
                .find(verdict == reports::kReadable ? "passed: " : "verdict: " + verdict),
            std::string::npos);
  return code;
}

int CodeWith(const std::function<void(reports::GateReport&)>& change,
             const std::string& verdict = reports::kUnreadable) {
  reports::GateReport report = Good();
  change(report);
  return CodeOf(std::move(report), verdict);
}

TEST(GateVerdictTest, IsReadableWhenNothingIsWrong) {
  EXPECT_EQ(CodeOf(Good(), reports::kReadable), base::kExitOk);
}

TEST(GateVerdictTest, AnInterruptionAfterTheLastScenarioIsIncomplete) {
  reports::GateReport report = Good();
  report.set_interrupted(true);
  EXPECT_EQ(Conclude(report), base::kExitIncomplete);
  const reports::Result result = reports::ResultOf(report);
  EXPECT_THAT(reports::GateText(result),
              testing::StartsWith("verdict: undecided; the run was interrupted"));
  EXPECT_THAT(result.incomplete(), testing::SizeIs(1));
}

TEST(GateVerdictTest, ARegressionWithoutAResultIsIncomplete) {
  reports::GateReport report = Good();
  report.add_regressions()->set_verdict(reports::kUndecided);
  EXPECT_EQ(Conclude(report), base::kExitIncomplete);
  const std::string text = reports::GateText(reports::ResultOf(report));
  EXPECT_THAT(text, testing::StartsWith("verdict: undecided; 1 regression not replayed\n"));
  EXPECT_THAT(text, testing::Not(testing::HasSubstr("holds")));
}

TEST(GateVerdictTest, MissedCanaryFails) {
  EXPECT_EQ(
      CodeWith([](reports::GateReport& report) { report.mutable_canary()->set_caught(false); }),
      base::kExitFailed);
  EXPECT_EQ(CodeWith([](reports::GateReport& report) { report.clear_canary(); }), base::kExitFailed)
      << "it never ran";
}

TEST(GateVerdictTest, AbsentCanaryFails) {
  reports::GateReport report = Good();
  report.mutable_canary()->set_caught(false);
  report.mutable_canary()->set_absent(true);
  EXPECT_EQ(Conclude(report), base::kExitFailed);
  EXPECT_NE(reports::GateText(reports::ResultOf(report)).find("NOT run"), std::string::npos);
}

TEST(GateVerdictTest, ScenarioErrorIsUndecided) {
  for (const bool exhaustive : {false, true}) {
    const auto fails = [exhaustive](reports::GateReport& report) {
      report.set_exhaustive(exhaustive);
      report.mutable_scenarios(0)->set_verdict(reports::kUndecided);
      report.mutable_scenarios(0)->set_error("its process ended before it was done");
    };
    EXPECT_EQ(CodeWith(fails, reports::kUndecided), base::kExitIncomplete) << exhaustive;
  }
}

TEST(GateVerdictTest, UnexercisedPropertyFailsUnlessUnitTested) {
  for (uint32_t number = 0; number < model::Properties().size(); ++number) {
    const model::PropertyInfo& info = model::InfoOf(static_cast<model::Property>(number));
    const bool by_test = info.kind == model::PropertyKind::kTest;
    EXPECT_EQ(CodeWith(
                  [&](reports::GateReport& report) {
                    reports::ScenarioReport* scenario = report.mutable_scenarios(0);
                    scenario->mutable_properties(static_cast<int>(number))->set_premises(0);
                    reports::Total(report);
                  },
                  by_test ? reports::kReadable : reports::kUnreached),
              by_test ? base::kExitOk : base::kExitFailed)
        << info.name;
  }
}

TEST(GateVerdictTest, CoverageGapFails) {
  EXPECT_EQ(
      CodeWith(
          [](reports::GateReport& report) {
            report.mutable_coverage()->add_problems("dispatch-mark of migration is not reached");
          },
          reports::kUnreached),
      base::kExitFailed);
}

TEST(GateVerdictTest, AMissedGoalFailsWithoutClaimingAViolation) {
  reports::GateReport report = Good();
  report.mutable_scenarios(0)->set_verdict(reports::kUnreached);
  EXPECT_EQ(CodeOf(report, reports::kUnreached), base::kExitFailed);
  EXPECT_EQ(reports::ResultOf(report).checks(0).status(), reports::Check::failed);
}

TEST(GateVerdictTest, ARecordInTheWrongFamilyFailsTheGate) {
  EXPECT_EQ(CodeWith([](reports::GateReport& report) { report.add_record_problems("a record"); }),
            base::kExitFailed);
  EXPECT_EQ(CodeWith([](reports::GateReport& report) { report.add_table_problems("a row"); }),
            base::kExitFailed);
}

TEST(GateVerdictTest, AStaleDocumentHasAVerdictOfItsOwn) {
  const auto stale = [](reports::GateReport& report) { report.add_stale("line 3"); };
  EXPECT_EQ(CodeWith(stale, reports::kStale), base::kExitStale);
  EXPECT_EQ(CodeWith([&](reports::GateReport& report) {
              stale(report);
              report.mutable_scenarios(0)->set_verdict(reports::kUnreadable);
            }),
            base::kExitFailed)
      << "a violation takes precedence";
}

TEST(GateVerdictTest, UnreadableOutranksUndecided) {
  EXPECT_EQ(CodeWith([](reports::GateReport& report) {
              report.mutable_scenarios(0)->set_verdict(reports::kUnreadable);
              report.add_scenarios()->set_verdict(reports::kUndecided);
            }),
            base::kExitFailed);
}

TEST(GateVerdictTest, CoverageGapAfterALimitIsUndecided) {
  const auto missing = [](reports::GateReport& report) {
    report.add_stale("line 3");
    report.add_vacuous("one-job-per-claim");
    report.mutable_coverage()->add_problems("dispatch-mark of migration is not reached");
    report.add_scenarios()->set_verdict(reports::kUndecided);
  };
  EXPECT_EQ(CodeWith(missing, reports::kUndecided), base::kExitIncomplete);
  EXPECT_EQ(CodeWith([&](reports::GateReport& report) {
              missing(report);
              report.mutable_canary()->set_caught(false);
            }),
            base::kExitFailed);
}

TEST(GateVerdictTest, LimitIsUndecidedUnlessExhaustive) {
  const auto limited = [](reports::GateReport& report) {
    report.add_scenarios()->set_verdict(reports::kUndecided);
  };
  EXPECT_EQ(CodeWith(limited, reports::kUndecided), base::kExitIncomplete);
  EXPECT_EQ(CodeWith(
                [&](reports::GateReport& report) {
                  limited(report);
                  report.set_exhaustive(true);
                },
                reports::kReadable),
            base::kExitOk)
      << "--exhaustive tolerates limits";
}

}  // namespace
}  // namespace gate
