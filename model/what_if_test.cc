// Tests each kind of what-if statement in both directions, on the shipped controllers.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "model/check.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"

namespace model {
namespace {

CheckResult CheckScript(const std::string& script,
                        const std::string& before = "apply-succeeded Apply") {
  const auto scenario =
      std::make_shared<Scenario>(*ParseScenario(R"(family: SCHEMA policy: "Always" statements: 1
                        shorthand { name: "lost" script: "clear log; wait 30" }
                        shorthand { name: "loop" script: "loop" })",
                                                "script")
                                      .value());
  Scenario::WhatIf& what_if = *scenario->add_what_if();
  what_if.set_rule("a-rule");
  what_if.set_before(before);
  what_if.add_script(script);
  LoadedScenario loaded;
  loaded.name = "script";
  loaded.scenario = scenario;
  static const std::shared_ptr<Caches> caches = MakeCaches();
  CheckOptions options;
  options.faults_max = 0;
  options.vary_jobs = false;
  options.caches = caches;
  return Check(loaded, options).value();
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

TEST(WhatIfTest, AWrongOrInvalidStatementIsAViolationThatNamesIt) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"pass; has claim", "breaks a-rule; at `has claim`: it is absent"},
      {"no claim", "`no claim`: it is {"},
      {"claim.type == Plan", "it is Apply"},
      {"claim.type != Apply", "it is Apply"},
      {"proof.outcome != x", "it is absent"},
      {"claim.type ~ x", "it is Apply"},
      {"<wait 0|lost>; pass; proof.outcome == ApplySucceeded", "in `lost; pass;"},
      {"pass; no writes", "it is write lease"},
      {"pass; writes == write lease", "it is write lease"},
      {"pass; has warnings; has claim", "`has claim`"},
      {"wait $(timing typo)", "no timing named typo"},
      {"pass fails", "it succeeds"},
      {"on get job: fail 500 InternalError down; pass", "`pass`: down"},
      {"on get job: clear proof; pass fails", "no value to clear"},
      {"request = job; admit update", "cleanup TTL"},
      {"request = pod; deny create", "it succeeds"},
      {"deny delete", "expected a create"},
      {"no claim.typo", "no field \"typo\""},
      {"no approval.typo", "no field \"typo\""},
      {"no typo", "no object named typo"},
      {"approval.spec.plan_fingerprint = x", "no object named approval"},
      {"claim.attempt = x", "invalid value"},
      {"claim.id = $(proof.outcome)", "proof.outcome is absent"},
      {"<wait 0|wait 1>; <pass>", "differ in size"},
      {"loop", "recursive"},
      {"typo", "unknown statement"},
  };
  for (const auto& [script, message] : cases) {
    const CheckResult result = CheckScript(script);
    ASSERT_EQ(result.violations.size(), 1u) << script;
    EXPECT_EQ(result.violations[0].property, PropertyNamed("edited-states-follow-the-rules"));
    EXPECT_TRUE(absl::StrContains(result.violations[0].text, message)) << result.violations[0].text;
  }
}

TEST(WhatIfTest, AWrongDetailOnlyChangesAConvention) {
  for (const char* script : {"pass; warnings ~ Lost", "status.conditions[Ready].reason == Other",
                             "pass; writes == write resource, write job, write lease"}) {
    const CheckResult result = CheckScript(script);
    EXPECT_EQ(result.violations.size(), 0u) << script;
    EXPECT_EQ(result.deviations.size(), 1u) << script;
  }
}

TEST(WhatIfTest, AStartingPointThatIsNeverReachedFails) {
  EXPECT_EQ(CheckScript("pass", "apply-unknown Apply").unreached,
            std::vector<std::string>{"what-if before apply-unknown Apply"});
}

}  // namespace
}  // namespace model
