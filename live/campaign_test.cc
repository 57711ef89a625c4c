// Tests whole campaigns against the scripted controllers of fake_sandbox.cc.
#include "live/campaign.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "live/timeline.h"

namespace live {
namespace {

constexpr char kSandbox[] = "live/fake_sandbox";

class CampaignTest : public testing::Test {
 protected:
  void SetUp() override {
    const std::string name = testing::UnitTest::GetInstance()->current_test_info()->name();
    directory_ = absl::StrCat(testing::TempDir(), "/", name);
    std::filesystem::create_directories(directory_);
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  CampaignOptions Options(const std::string& controller) const {
    CampaignOptions options;
    options.pool.sandbox = {kSandbox};
    options.pool.directory = directory_;
    options.pool.command = {controller};
    return options;
  }

  std::string directory_;
};

TEST_F(CampaignTest, FindsNothingInAGoodController) {
  Campaign campaign(Options("good"));
  ASSERT_TRUE(campaign.Begin().ok());
  campaign.Explore();
  EXPECT_TRUE(campaign.causes().empty());
  EXPECT_GE(campaign.results().size(), 8u);
}

TEST_F(CampaignTest, FindsAndReplaysAnObjectLeakedByACrash) {
  Campaign campaign(Options("random-name"));
  ASSERT_TRUE(campaign.Begin().ok());
  campaign.Explore();
  ASSERT_EQ(campaign.causes().size(), 1u);
  const Cause& cause = campaign.causes()[0];
  EXPECT_TRUE(cause.IsBug());
  EXPECT_EQ(cause.differences[0].kind, Difference::Kind::kExtra);
  const TraceStep& simplest = *campaign.results()[cause.results[0]].trace;

  Campaign again(Options("random-name"));
  ASSERT_TRUE(again.Begin().ok());
  model::Path path;
  path.entries = EntriesOf(simplest);
  ASSERT_TRUE(again.Replay(path).ok());
  EXPECT_EQ(again.causes().size(), 1u);
  const model::Timeline timeline = TimelineOf(again.results().back(), again.snapshots());
  ASSERT_GE(timeline.steps_size(), 2);
  EXPECT_EQ(timeline.steps(0).who(), "controller");
  EXPECT_EQ(timeline.steps(0).about(), "process 1");
  EXPECT_EQ(timeline.steps(0).events(0).does(), "create Job default/a-*");
  ASSERT_EQ(timeline.steps(0).faults_size(), 1);
  EXPECT_TRUE(absl::StrContains(timeline.steps(0).faults(0), "the controller crashes after"));
  EXPECT_EQ(timeline.steps(1).about(), "process 2");
  EXPECT_TRUE(absl::StrContains(timeline.steps().rbegin()->violations(0).text(), "is extra"));
}

TEST_F(CampaignTest, FindsAControllerThatNeverBecomesIdleAfterACrash) {
  Campaign campaign(Options("stuck"));
  ASSERT_TRUE(campaign.Begin().ok());
  campaign.Explore();
  ASSERT_EQ(campaign.causes().size(), 1u);
  EXPECT_EQ(Describe(campaign.causes()[0].differences[0]), "never becomes idle");
}

TEST_F(CampaignTest, WaitsForTimersBeforeReportingABug) {
  for (const char* controller : {"slow-status", "slower-status"}) {
    Campaign campaign(Options(controller));
    ASSERT_TRUE(campaign.Begin().ok());
    campaign.Explore();
    EXPECT_TRUE(campaign.causes().empty());
  }

  CampaignOptions hasty = Options("slow-status");
  hasty.timer_max_ms = 0;
  Campaign without(hasty);
  ASSERT_TRUE(without.Begin().ok());
  without.Explore();
  EXPECT_FALSE(without.causes().empty());
}

// The search waits only briefly and sees a difference. The rerun waits long enough.
TEST_F(CampaignTest, RerunWaitsForALongTimerAfterManyTicks) {
  Campaign campaign(Options("rare-status"));
  ASSERT_TRUE(campaign.Begin().ok());
  campaign.Explore();
  ASSERT_FALSE(campaign.causes().empty());
  for (const Cause& cause : campaign.causes()) {
    EXPECT_FALSE(cause.IsBug());
  }
}

TEST_F(CampaignTest, AcceptsADifferentEndStateAfterAnEarlyStep) {
  CampaignOptions options = Options("restarting");
  options.pool.open.add_workload();
  options.workload = {"--then-apply task-changed.yaml"};
  Campaign campaign(options);
  ASSERT_TRUE(campaign.Begin().ok());
  campaign.Explore();
  size_t early = 0;
  for (const RunResult& result : campaign.results()) {
    if (result.request.fault.kind == Fault::Kind::kEarlyStep) ++early;
  }
  EXPECT_GE(early, 1u);
  EXPECT_TRUE(campaign.causes().empty());
}

TEST_F(CampaignTest, InjectsNoFaultsIntoNoOpWrites) {
  size_t faults[2] = {};
  for (const bool repetitive : {false, true}) {
    Campaign campaign(Options(repetitive ? "repetitive" : "good"));
    ASSERT_TRUE(campaign.Begin().ok());
    campaign.Explore();
    EXPECT_EQ(campaign.system().reference().writes.size(), repetitive ? 4u : 2u);
    for (const RunResult& result : campaign.results()) {
      if (result.request.fault.kind != Fault::Kind::kNone) ++faults[repetitive];
    }
  }
  EXPECT_EQ(faults[0], faults[1]);
}

TEST_F(CampaignTest, ExplainsAFailedReferenceRun) {
  for (const auto& [controller, message] :
       {std::pair("exits", "exited with code 7: look at its flags\n  no such flag"),
        std::pair("never-idle", "never became idle"), std::pair("idle", "made no writes"),
        std::pair("invalid-job", "could not create Job default/a: no image"),
        std::pair("misnamed", "there is no Task default/b to delete")}) {
    CampaignOptions options = Options(controller);
    options.pool.open.add_workload();
    Campaign campaign(std::move(options));
    const absl::Status status = campaign.Begin();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_TRUE(absl::StrContains(status.message(), message)) << status;
  }
}

TEST_F(CampaignTest, ReportsSandboxStartupFailure) {
  CampaignOptions options = Options("good");
  options.pool.sandbox = {"/no/such/program"};
  EXPECT_TRUE(absl::StrContains(Campaign(options).Begin().message(), "cannot start"));
  options.pool.sandbox = {"sleep"};  // Exits immediately because of the unknown flag.
  EXPECT_EQ(Campaign(options).Begin().code(), absl::StatusCode::kUnavailable);
}

TEST_F(CampaignTest, AddsASandboxDuringAWaitOnlyIfIsolated) {
  for (const bool isolated : {false, true}) {
    WorkerPoolOptions options = Options(isolated ? "good" : "host-network").pool;
    options.parallel = 1;
    options.next_wait_ms = [](const RunRequest&, const RunRecord&, int64_t waited_ms) {
      return waited_ms < 10 ? 1 : 0;
    };
    {
      WorkerPool pool(options);
      const std::string start = pool.Open().value().snapshot();
      pool.Prefetch({.snapshot = start, .attempt = 1}, 0);
      pool.Run({.snapshot = start});
    }
    EXPECT_EQ(std::filesystem::exists(directory_ + "/sandbox-1.log"), isolated);
  }
}

TEST_F(CampaignTest, StopsWhenInterrupted) {
  volatile std::sig_atomic_t interrupted = 0;
  CampaignOptions options = Options("random-name");
  options.pool.interrupted = &interrupted;
  Campaign campaign(options);
  ASSERT_TRUE(campaign.Begin().ok());
  interrupted = 1;
  campaign.Explore();
  EXPECT_TRUE(campaign.was_interrupted());
}

}  // namespace
}  // namespace live
