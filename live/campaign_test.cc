// The whole search with a toy in the place of control plane and controller: see fake_sandbox.py.
#include "live/trial.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "live/report.h"
#include "live/timeline.h"

namespace live {
namespace {

constexpr char kSandbox[] = "live/fake_sandbox.py";

class TrialTest : public testing::Test {
 protected:
  void SetUp() override {
    const std::string name = testing::UnitTest::GetInstance()->current_test_info()->name();
    folder_ = absl::StrCat(testing::TempDir(), "/", name);
    std::filesystem::create_directories(folder_);
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  TrialOptions Options(const std::string& controller) const {
    TrialOptions options;
    options.crew.sandbox = {kSandbox};
    options.crew.folder = folder_;
    options.crew.open =
        Json::Object({{"open", Json::Object({{"given", Json(std::vector<Json>())}})}});
    options.crew.command = {controller};
    return options;
  }

  std::string folder_;
};

TEST_F(TrialTest, FindsNothingInAGoodController) {
  Trial trial(Options("good"));
  ASSERT_TRUE(trial.Begin().ok());
  trial.Explore();
  EXPECT_TRUE(trial.causes().empty());
  EXPECT_GE(trial.endings().size(), 8u);
  EXPECT_TRUE(absl::StrContains(TerminalReport(trial, {}), "verdict: every end agrees"));
}

TEST_F(TrialTest, FindsWhatAStopLeavesBehindAndShowsItAgain) {
  Trial trial(Options("random-name"));
  ASSERT_TRUE(trial.Begin().ok());
  trial.Explore();
  ASSERT_EQ(trial.causes().size(), 1u);
  const Cause& cause = trial.causes()[0];
  EXPECT_TRUE(cause.IsFault());
  EXPECT_EQ(TitleOf(cause), "Job default/a-* is left over");
  const Past& plainest = *trial.endings()[cause.ways[0]].past;
  EXPECT_EQ(HowOf(plainest), "the process is killed right after \"create Job default/a-*\"");
  EXPECT_TRUE(absl::StrContains(WriteTable(trial),
                                "| create Job default/a-* | Job default/a-* is left over |"));

  Trial again(Options("random-name"));
  ASSERT_TRUE(again.Begin().ok());
  model::Path path;
  path.entries = EntriesOf(plainest);
  ASSERT_TRUE(again.Replay(path).ok());
  EXPECT_EQ(again.causes().size(), 1u);
  const model::Timeline timeline = TimelineOf(again.endings().back(), again.worlds());
  ASSERT_GE(timeline.steps_size(), 2);
  EXPECT_EQ(timeline.steps(0).who(), "controller");
  EXPECT_EQ(timeline.steps(0).about(), "process 1");
  EXPECT_EQ(timeline.steps(0).events(0).does(), "create Job default/a-*");
  ASSERT_EQ(timeline.steps(0).faults_size(), 1);
  EXPECT_TRUE(absl::StrContains(timeline.steps(0).faults(0), "the process is killed right after"));
  EXPECT_EQ(timeline.steps(1).about(), "process 2");
  EXPECT_TRUE(absl::StrContains(timeline.steps().rbegin()->violations(0).text(), "is left over"));
}

TEST_F(TrialTest, FindsAControllerThatNeverComesToRestAfterAStop) {
  Trial trial(Options("stuck"));
  ASSERT_TRUE(trial.Begin().ok());
  trial.Explore();
  ASSERT_EQ(trial.causes().size(), 1u);
  EXPECT_EQ(TitleOf(trial.causes()[0]), "the controller never becomes quiet");
}

TEST_F(TrialTest, TellsOfNamespacesThatNobodyMade) {
  for (const bool elsewhere : {false, true}) {
    Trial trial(Options(elsewhere ? "elsewhere" : "good"));
    ASSERT_TRUE(trial.Begin().ok());
    EXPECT_EQ(absl::StrContains(TerminalReport(trial, {}), "namespace shop, which nobody made"),
              elsewhere);
  }
}

TEST_F(TrialTest, TheTableSaysWhatElseMayGoWrongAfterAWrite) {
  TrialOptions options = Options("random-name");
  options.crew.open = Json::Object(
      {{"open", Json::Object({{"given", Json(std::vector<Json>())},
                              {"wishes", Json(std::vector<Json>{Json("change the command")})}})}});
  options.wishes = {"--then changed.yaml"};
  Trial trial(options);
  ASSERT_TRUE(trial.Begin().ok());
  trial.Explore();
  EXPECT_TRUE(absl::StrContains(
      WriteTable(trial), "if the user's change (--then changed.yaml) comes while no process runs"))
      << WriteTable(trial);
}

TEST_F(TrialTest, WaitsForATimerBeforeADifferenceIsAFault) {
  for (const char* controller : {"slow-status", "slower-status"}) {
    Trial trial(Options(controller));
    ASSERT_TRUE(trial.Begin().ok());
    trial.Explore();
    EXPECT_TRUE(trial.causes().empty()) << TerminalReport(trial, {});
  }

  TrialOptions hasty = Options("slow-status");
  hasty.timer_max_ms = 0;
  Trial without(hasty);
  ASSERT_TRUE(without.Begin().ok());
  without.Explore();
  EXPECT_FALSE(without.causes().empty());
}

// The search has a short look, so it takes the end for a wrong one until it looks again.
TEST_F(TrialTest, WaitsForATimerBehindManyTicksBeforeADifferenceIsAFault) {
  Trial trial(Options("rare-status"));
  ASSERT_TRUE(trial.Begin().ok());
  trial.Explore();
  ASSERT_FALSE(trial.causes().empty());
  for (const Cause& cause : trial.causes()) {
    EXPECT_FALSE(cause.IsFault()) << TerminalReport(trial, {});
  }
  EXPECT_TRUE(absl::StrContains(TerminalReport(trial, {}), "SHOWED ONCE  Task default/a"));
  EXPECT_TRUE(absl::StrContains(TerminalReport(trial, {}), "verdict: no fault that shows again; "));
}

TEST_F(TrialTest, LetsAWishThatComesEarlyLeaveLessBehind) {
  TrialOptions options = Options("restarting");
  options.crew.open = Json::Object(
      {{"open", Json::Object({{"given", Json(std::vector<Json>())},
                              {"wishes", Json(std::vector<Json>{Json("change the command")})}})}});
  options.wishes = {"--then task-changed.yaml"};
  Trial trial(options);
  ASSERT_TRUE(trial.Begin().ok());
  trial.Explore();
  size_t early = 0;
  for (const Ending& ending : trial.endings()) {
    if (ending.request.harm.what == Harm::Kind::kWishFirst) ++early;
  }
  EXPECT_GE(early, 1u);
  EXPECT_TRUE(trial.causes().empty()) << TerminalReport(trial, {});
}

TEST_F(TrialTest, HarmsNoWriteThatChangesNothing) {
  size_t harms[2] = {};
  for (const bool repetitive : {false, true}) {
    Trial trial(Options(repetitive ? "repetitive" : "good"));
    ASSERT_TRUE(trial.Begin().ok());
    trial.Explore();
    EXPECT_EQ(trial.system().undisturbed().did.size(), repetitive ? 4u : 2u);
    for (const Ending& ending : trial.endings()) {
      if (ending.request.harm.what != Harm::Kind::kNone) ++harms[repetitive];
    }
  }
  EXPECT_EQ(harms[0], harms[1]);
}

TEST_F(TrialTest, TellsWhatIsRefusedEachTime) {
  Trial trial(Options("unheard"));
  ASSERT_TRUE(trial.Begin().ok());
  EXPECT_TRUE(
      absl::StrContains(TerminalReport(trial, {}), "update Status default/a (status) (404"));
}

TEST_F(TrialTest, SaysWhatIsWrongWithAControllerThatCannotBeTried) {
  for (const auto& [controller, said] :
       {std::pair("ends", "ended by itself with 7: look at its flags\n  no such flag"),
        std::pair("restless", "never became quiet"), std::pair("idle", "writes nothing"),
        std::pair("refused", "never able to create Job default/a: no image"),
        std::pair("misnamed", "there is no Task default/b to delete")}) {
    TrialOptions options = Options(controller);
    options.crew.open = Json::Object(
        {{"open", Json::Object({{"given", Json(std::vector<Json>())},
                                {"wishes", Json(std::vector<Json>(1, Json::Object()))}})}});
    Trial trial(std::move(options));
    const absl::Status status = trial.Begin();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_TRUE(absl::StrContains(status.message(), said)) << status;
  }
}

TEST_F(TrialTest, SaysWhyThereIsNoSandbox) {
  TrialOptions options = Options("good");
  options.crew.sandbox = {"/no/such/program"};
  EXPECT_TRUE(absl::StrContains(Trial(options).Begin().message(), "cannot be started"));
  options.crew.sandbox = {"sleep"};  // Ends at once: --folder is no time.
  EXPECT_EQ(Trial(options).Begin().code(), absl::StatusCode::kUnavailable);
}

TEST_F(TrialTest, EndsAtOnceWhenItIsInterrupted) {
  volatile std::sig_atomic_t interrupted = 0;
  TrialOptions options = Options("random-name");
  options.crew.interrupted = &interrupted;
  Trial trial(options);
  ASSERT_TRUE(trial.Begin().ok());
  interrupted = 1;
  trial.Explore();
  EXPECT_TRUE(trial.was_interrupted());
  EXPECT_TRUE(absl::StrContains(TerminalReport(trial, {}), "interrupted"));
}

}  // namespace
}  // namespace live
