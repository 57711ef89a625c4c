// Tests the reports of campaigns against the scripted controllers in live/fake_sandbox.cc.

#include "cli/try/result.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "cli/common/temp_directory.h"
#include "reports/render/ci.h"
#include "reports/render/terminal.h"

namespace cli {
namespace {

using ::testing::HasSubstr;

class CampaignResultTest : public testing::Test {
 protected:
  void Run(const std::string& controller, bool interrupt = false) {
    const TempDirectory directory({testing::TempDir()});
    volatile std::sig_atomic_t interrupted = 0;
    live::CampaignOptions options = options_;
    options.pool.sandbox = {"live/fake_sandbox"};
    options.pool.directory = directory.name();
    options.pool.command.insert(options.pool.command.begin(), controller);
    options.pool.interrupted = &interrupted;
    live::Campaign campaign(options);
    ASSERT_TRUE(campaign.Begin().ok());
    interrupted = interrupt;
    campaign.Explore();
    result_ = CampaignResult(campaign);
    text_ = reports::RenderTerminal(result_);
    table_ = WriteTable(campaign);
  }

  live::CampaignOptions options_;
  reports::Result result_;
  std::string text_, table_;
};

TEST_F(CampaignResultTest, StaleReadsNeedNoNote) {
  Run("cached");
  EXPECT_TRUE(result_.notes().empty());
}

TEST_F(CampaignResultTest, CorrectControllerPasses) {
  Run("good");
  EXPECT_EQ(result_.verdict(), "passed");
  EXPECT_THAT(result_.notes(), ::testing::ElementsAre(HasSubstr("stale state were not tested")));
  EXPECT_THAT(text_, HasSubstr("Reference run: 2 writes.\nFaults injected: "));
  EXPECT_THAT(text_, HasSubstr("verdict: no bugs"));
}

TEST_F(CampaignResultTest, CountsOnlyRunsThatFollowACrash) {
  Run("good");
  EXPECT_THAT(text_, HasSubstr("Faults injected: 3 crashes, "));  // At each write, and when idle.
}

TEST_F(CampaignResultTest, ReportsABugWithItsFault) {
  Run("random-name");
  ASSERT_EQ(result_.causes_size(), 1);
  EXPECT_EQ(result_.verdict(), "failed");
  EXPECT_THAT(result_.causes(0).injected_faults(),
              testing::ElementsAre("the controller crashes after \"create Job default/a-*\""));
  EXPECT_THAT(result_.checks(),
              testing::Contains(testing::Property(&reports::Check::status, "failed")));
  EXPECT_THAT(text_, HasSubstr("BUG 1  Extra Job default/a-*\n"));
  EXPECT_THAT(table_, HasSubstr("| create Job default/a-* | Extra Job default/a-*; "));
}

TEST_F(CampaignResultTest, EveryFormatExplainsAnInconclusiveResult) {
  options_.pool.command = {"it panicked"};
  Run("good");
  EXPECT_EQ(result_.verdict(), "inconclusive");
  for (const std::string& text :
       {text_, reports::RenderJunit(result_), reports::RenderSarif(result_),
        reports::RenderMarkdown(result_), reports::RenderGitHubAnnotations(result_)}) {
    for (const char* part : {"inconclusive", "it panicked", "Task/default/a Known=True"}) {
      EXPECT_THAT(text, HasSubstr(part));
    }
  }
}

TEST_F(CampaignResultTest, BugOutranksAnInconclusiveReferenceRun) {
  options_.pool.command = {"it panicked"};
  Run("random-name");
  EXPECT_EQ(result_.verdict(), "failed");
  EXPECT_THAT(text_, HasSubstr("INCONCLUSIVE  it panicked"));
}

TEST_F(CampaignResultTest, WarningDoesNotFail) {
  Run("counter");
  EXPECT_EQ(result_.verdict(), "passed") << text_;
  EXPECT_THAT(text_, HasSubstr("WARNING 1  Task default/a"));
}

TEST_F(CampaignResultTest, VerdictMentionsRealTime) {
  Run("real-time");
  EXPECT_THAT(result_.headline(), HasSubstr("in real time"));
}

TEST_F(CampaignResultTest, ReportsMaskedFields) {
  Run("random-field");
  ASSERT_EQ(result_.masked_fields_size(), 1) << text_;
  EXPECT_THAT(result_.masked_fields(0).field(), HasSubstr("token"));
  EXPECT_EQ(result_.verdict(), "passed");
}

TEST_F(CampaignResultTest, FaultThatNeverFiresPreventsAPass) {
  Run("misses");
  EXPECT_EQ(result_.verdict(), "undecided");
  EXPECT_THAT(text_, HasSubstr("untested: "));
}

TEST_F(CampaignResultTest, ReportsRejectedWrites) {
  Run("status-rejected");
  EXPECT_THAT(text_, HasSubstr("update Status default/a (status) (404"));
}

TEST_F(CampaignResultTest, WriteTableListsOtherFaults) {
  options_.pool.open.add_workload();
  options_.workload = {"--then-apply changed.yaml"};
  Run("random-name");
  EXPECT_THAT(table_, HasSubstr("if the user applies step 1 (--then-apply changed.yaml)"));
}

TEST_F(CampaignResultTest, FlakyDifferenceIsNotABug) {
  Run("flaky");
  EXPECT_THAT(text_, HasSubstr("FLAKY  Task default/a"));
  EXPECT_EQ(result_.verdict(), "undecided");
}

TEST_F(CampaignResultTest, InterruptedCampaignIsIncomplete) {
  Run("random-name", /*interrupt=*/true);
  EXPECT_FALSE(result_.incomplete().empty());
  EXPECT_THAT(text_, HasSubstr("interrupted"));
}

}  // namespace
}  // namespace cli
