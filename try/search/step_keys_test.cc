// Tests which keys of a step fit together, and with the rest of the campaign.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/temp_directory.h"
#include "try/config/campaign.h"
#include "try/config/file.h"
#include "try/search/test_util.h"

namespace try_::step_keys_test {
namespace {

using testing::HasSubstr;

std::string ProblemWith(const std::string& step) {
  const std::string text = "steps:\n- delete: A/a\n- {" + step + "}\n";
  return std::string(config::ParseFile(text, "f").status().message());
}

TEST(StepKeysTest, OnlyADeletionHasAPropagation) {
  for (const std::string policy : {"background", "foreground", "orphan"})
    EXPECT_EQ(ProblemWith("delete: B/b, propagation: " + policy), "");
  EXPECT_THAT(ProblemWith("delete: B/b, propagation: Orphan"),
              HasSubstr("f:3: steps[1].propagation: expected one of background"));
  EXPECT_EQ(ProblemWith("advance: 1m, propagation: orphan"),
            "f:3: steps[1]: `propagation` needs `delete`");
}

TEST(StepKeysTest, AStepThatWaitsForConvergenceHasNoCondition) {
  for (const std::string action : {"delete: B/b", "apply: b.yaml", "upgrade: true"})
    EXPECT_EQ(ProblemWith(action + ", when: ready"), "");
  for (const std::string action : {"expect: done", "run: {command: psql}"}) {
    EXPECT_EQ(ProblemWith(action + ", when: ready"),
              "f:3: steps[1]: `expect` and `run` wait for convergence, so they cannot have `when`");
  }
  EXPECT_THAT(ProblemWith("when: ready"), HasSubstr("f:3: steps[1]: expected exactly one of"));
}

TEST(StepKeysTest, AnUpgradeIsAnActionOfItsOwn) {
  EXPECT_EQ(ProblemWith("upgrade: true"), "");
  EXPECT_EQ(ProblemWith("upgrade: false"), "f:3: steps[1]: expected `upgrade: true`");
  EXPECT_THAT(ProblemWith("upgrade: true, delete: B/b"), HasSubstr("expected exactly one of"));
}

TEST(StepKeysTest, AnUpgradeNeedsAnOldVersion) {
  const base::TempDirectory directory({testing::TempDir()});
  FakeOptions options = WithFake({"good"}, directory.name());
  CampaignIn(options).add_steps()->set_upgrade(true);
  EXPECT_THAT(FakeSearch(options).session.Open().message(), HasSubstr("needs `upgrade-from`"));
  CampaignIn(options).set_upgrade_from("good");
  EXPECT_TRUE(FakeSearch(options).session.Open().ok());
}

TEST(StepKeysTest, TheNameOfAStepHasItsKeys) {
  const config::File file =
      config::ParseFile(
          "steps: [delete: A/a, {delete: A/a, propagation: orphan}, {upgrade: true, when: ready}]",
          "f")
          .value();
  EXPECT_THAT(config::StepNamesOf(file.campaign),
              testing::ElementsAre("initial", "delete A/a", "delete A/a (orphan)",
                                   "upgrade the controller when ready"));
}

}  // namespace
}  // namespace try_::step_keys_test
