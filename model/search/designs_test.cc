// Runs one design's policy under another design's concessions, to test admitted windows in both
// directions. tests/gate/designs_test.py tests the designs as they are.

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "model/scenarios/scenario.h"
#include "model/search/explore.h"

namespace model {
namespace {

struct MixedDesign {
  const char* concessions;
  const char* policy;
};

// Returns the violated properties and unreached goals of the scenario with `faults` faults.
std::set<std::string> FailuresOf(MixedDesign mixed, const char* scenario = "migration-always",
                                 uint32_t faults = 1) {
  CheckOptions options;
  options.design = lifecycle::dispatch::DesignByName(mixed.policy).value();
  options.design.name = mixed.concessions;
  options.faults_max = faults;
  options.vary_jobs = false;
  const CheckResult result =
      Check(LoadNamedScenario("scenarios", scenario).value(), options).value();
  std::set<std::string> failures(result.unreached.begin(), result.unreached.end());
  for (const Violation& one : result.violations) failures.emplace(InfoOf(one.property).name);
  return failures;
}

TEST(DesignsTest, AListedWindowThatIsGoneFails) {
  EXPECT_TRUE(FailuresOf({.concessions = "older", .policy = "older"}).empty());
  EXPECT_EQ(FailuresOf({.concessions = "older", .policy = "execution"}),
            (std::set<std::string>{"window ordinary-release-is-unrecorded",
                                   "window refused-create-is-unknown"}));
}

TEST(DesignsTest, AnKnownWindowExcusesNoOtherCauseOfItsProperty) {
  const auto failures = FailuresOf({.concessions = "execution", .policy = "older"});
  for (const char* property :
       {"unknown-outcome-is-justified", "refused-create-is-not-lost", "no-owed-release-forgotten",
        "release-only-when-owed", "unresolved-run-has-a-copy"}) {
    EXPECT_TRUE(failures.contains(property)) << property;
  }
}

TEST(DesignsTest, TheNewerPageForbidsAKnownOutcomeAcrossANewBinding) {
  for (const char* scenario : {"schema-upgraded-meanwhile", "migration-upgraded-meanwhile"}) {
    EXPECT_TRUE(FailuresOf({.concessions = "newer", .policy = "current"}, scenario)
                    .contains("rotation-forgets-nothing"))
        << scenario;
  }
}

TEST(DesignsTest, ThePagesStopTheExecutorOfAnUnresolvedRun) {
  constexpr char kScenario[] = "migration-unknown-then-deleted";
  EXPECT_TRUE(FailuresOf({.concessions = "current", .policy = "newer"}, kScenario, 2)
                  .contains("operator-stops-no-executor"));
  EXPECT_TRUE(FailuresOf({.concessions = "newer", .policy = "newer"}, kScenario, 2).empty());
}

TEST(DesignsTest, AWindowBeyondTheEndOfAScenarioDoesNotEndTheCheck) {
  CheckOptions options;
  options.design = lifecycle::dispatch::DesignByName("older-patched").value();
  options.follow_replanning = true;
  const LoadedScenario scenario = LoadNamedScenario("scenarios", "migration-realm-absent").value();
  EXPECT_TRUE(Check(scenario, options).value().violations.empty());
}

TEST(DesignsTest, TheCurrentDesignAdmitsNothing) {
  EXPECT_TRUE(FailuresOf({.concessions = "current", .policy = "newer"})
                  .contains("unknown-outcome-is-justified"));
}

}  // namespace
}  // namespace model
