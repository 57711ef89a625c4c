// Tests each kind of what-if statement in both directions, on the shipped controllers.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/explore.h"

namespace model {
namespace {

// Returns a scenario whose script is on line 4. `more` follows the script in its `what_if`.
absl::StatusOr<LoadedScenario> ScenarioWith(const std::string& script,
                                            const std::string& before = "apply-succeeded Apply",
                                            const std::string& more = "") {
  return ScenarioFromLines("script", {R"(family: SCHEMA policy: "Always" statements: 1)",
                                      R"(shorthand { name: "lost" script: "clear log; wait 30" })",
                                      R"(shorthand { name: "loop" script: "loop" })",
                                      absl::StrCat("what_if { rule: 'a-rule' before: '", before,
                                                   "' script: \"", script, "\" ", more, " }")});
}

CheckResult CheckScript(const std::string& script,
                        const std::string& before = "apply-succeeded Apply") {
  static const std::shared_ptr<Caches> caches = MakeCaches();
  CheckOptions options;
  options.faults_max = 0;
  options.vary_jobs = false;
  options.caches = caches;
  return Check(ScenarioWith(script, before).value(), options).value();
}

TEST(WhatIfTest, AScriptThatDescribesTheControllerHolds) {
  for (const char* script : {
           "has claim; no proof; pass; no claim; proof.outcome == ApplySucceeded",
           "<lost|change frame.operation_id>; pass; proof.outcome ~ Unknown",
           "on write job 1: fail 500; pass fails; writes == write lease, write job; pass",
           "change epoch; epoch != $(was epoch); pass; requeue == 0",
           "times 2: metadata.finalizers += f$(i); metadata.finalizers ~ f0,f1",
           "request = job; deny update; request.spec.ttl_seconds_after_finished = 300; admit "
           "update",
       }) {
    const CheckResult result = CheckScript(script);
    EXPECT_TRUE(result.readable()) << script;
    EXPECT_GT(result.properties[static_cast<int>(PropertyNamed("edited-states-follow-the-rules"))]
                  .premises,
              0u);
  }
}

TEST(WhatIfTest, AWrongStatementIsAChangeWithTheExpectedAndTheActualValue) {
  struct Case {
    std::string script, expected, actual;
  };
  const Case cases[] = {
      {"pass; has claim", "has claim", "claim is absent"},
      {"no claim", "no claim", "claim is {"},
      {"claim.type == Plan", "claim.type == Plan", "is Apply"},
      {"claim.type != $(was claim.type)", "claim.type != Apply", "is Apply"},
      {"proof.outcome != x", "proof.outcome != x", "is absent"},
      {"claim.type ~ x", "claim.type ~ x", "is Apply"},
      {"<wait 0|lost>; pass; proof.outcome ~ Succ", "proof.outcome ~ Succ", "is OutcomeUnknown"},
      {"pass; no writes", "no writes", "is write lease"},
      {"pass; has warnings; has claim", "has warnings", "warnings is absent"},
      {"pass; job.spec.ttl_seconds_after_finished == 7", "job.spec.ttl_seconds_after_finished == 7",
       "is 300"},
      {"pass fails", "pass fails", "it succeeds"},
      {"on get job: fail 500 InternalError down; pass", "pass", "down"},
      {"on get job: clear proof; pass fails", "clear proof", "no value to clear"},
      {"request = job; admit update", "admit update", "cleanup TTL"},
      {"request = pod; deny create", "deny create", "it succeeds"},
      {"approval.spec.plan_fingerprint = x", "approval.spec.plan_fingerprint = x",
       "no object named approval"},
      {"claim.id = $(proof.outcome)", "claim.id = $(proof.outcome)", "proof.outcome is absent"},
  };
  for (const Case& one : cases) {
    const CheckResult result = CheckScript(one.script);
    EXPECT_FALSE(result.readable()) << one.script;
    EXPECT_EQ(result.violations.size(), 0u) << one.script;
    ASSERT_EQ(result.failed_scripts.size(), 1u) << one.script;
    const Deviation& change = result.failed_scripts[0];
    EXPECT_EQ(change.was, one.expected);
    EXPECT_TRUE(absl::StrContains(change.now, one.actual))
        << "got: " << change.now << "\nwant: " << one.actual;
    EXPECT_EQ(change.edit, "script: update the script");
    EXPECT_EQ(change.rule, "a-rule");
  }
}

TEST(WhatIfTest, EveryFailedScriptIsReported) {
  CheckOptions options;
  options.faults_max = 0;
  options.vary_jobs = false;
  const auto scenario = ScenarioWith("no claim", "apply-succeeded Apply", "script: 'has proof'");
  EXPECT_EQ(Check(scenario.value(), options).value().failed_scripts.size(), 2u);
}

TEST(WhatIfTest, AnInvalidScriptIsBadInputAtItsLine) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"wait $(timing typo)", "no timing named typo"},
      {"deny delete", "expected `create` or `update`"},
      {"no claim.typo", "no field \"typo\""},
      {"no approval.typo", "no field \"typo\""},
      {"no typo", "no object named typo"},
      {"claim.attempt = x", "invalid value"},
      {"<wait 0|wait 1>; <pass>", "differ in size"},
      {"loop", "recursive"},
      {"typo", "unknown statement"},
      {"on create jbo: fail 500; pass", "no kind named jbo"},
      {"on delete job: fail 500; pass", "get, list, create or write"},
      {"on get job: clear claim.typo; pass", "no field \"typo\""},
      {"pass; no status.unresolvedRun", "no field \"unresolvedRun\""},
      {"claim.id = $(was claim.typo)", "no field \"typo\""},
      {"request.typo = x", "no kind has the field"},
      {"pass fials", "`fails`"},
      {"fail 500; pass", "`on REQUEST: `"},
      {"deploy typo", "no release named typo"},
  };
  for (const auto& [script, message] : cases) {
    const std::string error(ScenarioWith(script).status().message());
    EXPECT_TRUE(absl::StartsWith(error, "script:4: ") && absl::StrContains(error, message))
        << script << "\ngot: " << error << "\nwant line 4 and: " << message;
  }
}

TEST(WhatIfTest, AFaultThatNeverFiresIsAnError) {
  const CheckResult result = CheckScript("on create job: fail 500; pass");
  ASSERT_EQ(result.script_errors.size(), 1u);
  EXPECT_TRUE(absl::StrContains(result.script_errors[0], "`on create job: fail 500` never fires"))
      << result.script_errors[0];
}

TEST(WhatIfTest, AScriptRunsUnderEveryDesignUnlessItNamesSome) {
  CheckOptions options;
  options.design = DesignByName("newer").value();
  options.faults_max = 0;
  options.vary_jobs = false;
  const auto check = [&](const std::string& designs) {
    return Check(ScenarioWith("no claim", "apply-succeeded Apply", designs).value(), options)
        .value();
  };
  EXPECT_EQ(check("").failed_scripts.size(), 1u);
  EXPECT_EQ(check("designs: 'newer'").failed_scripts.size(), 1u);
  const CheckResult skipped = check("designs: 'current'");
  EXPECT_EQ(skipped.failed_scripts.size(), 0u);
  EXPECT_EQ(skipped.scripts_skipped, 1u);
}

TEST(WhatIfTest, AStartingPointThatIsNeverReachedFails) {
  EXPECT_EQ(CheckScript("pass", "apply-unknown Apply").unreached,
            std::vector<std::string>{"what-if before apply-unknown Apply"});
}

}  // namespace
}  // namespace model
