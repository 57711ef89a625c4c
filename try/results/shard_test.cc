// Tests sharded and time-limited campaigns against the controllers in try/testing/fake_sandbox.cc.

#include "try/results/shard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/temp_directory.h"
#include "reports/matrix.h"
#include "reports/merge.h"
#include "reports/render/ci.h"
#include "reports/render/terminal.h"
#include "try/results/result.h"
#include "try/results/verdict.h"
#include "try/search/test_util.h"

namespace try_ {
namespace {

using reports::ShardFile;

class TryShardsTest : public testing::Test {
 protected:
  TryShardsTest() { AddStep(options_); }

  // A `count` of 0 runs the whole campaign.
  reports::Result Run(const std::string& controller, uint32_t number = 0, uint32_t count = 0) {
    const base::TempDirectory directory({testing::TempDir()});
    FakeOptions options = WithFake({controller}, directory.name(), options_);
    if (count > 0) options.shard = {number, count};
    FakeSearch search(options);
    EXPECT_TRUE(search.Begin().ok());
    search.Explore();
    reports::Result result = ResultOf(search.view());
    if (count > 0) {
      *result.mutable_shard() = reports::NewShard(absl::StrCat(number, "/", count)).value();
      DescribeShard(search.view(), Environment({}), *result.mutable_shard());
    }
    Conclude(result);
    return result;
  }

  static absl::StatusOr<reports::Result> MergeShards(const std::vector<ShardFile>& shards) {
    absl::StatusOr<reports::Result> merged = reports::MergeShards(shards);
    if (!merged.ok()) return merged;
    Conclude(*merged);
    return merged;
  }

  std::vector<ShardFile> RunShards(const std::string& controller, uint32_t count = 3) {
    std::vector<ShardFile> shards;
    for (uint32_t number = 1; number <= count; ++number)
      shards.push_back({absl::StrCat(number, ".json"), Run(controller, number, count)});
    return shards;
  }

  static std::string ErrorOf(const std::vector<ShardFile>& shards) {
    return std::string(MergeShards(shards).status().message());
  }

  static std::set<std::string> Outcomes(const reports::Result& result) {
    std::set<std::string> lines;
    for (const reports::Check& check : result.checks())
      lines.insert(check.name() + ": " + reports::Check::Status_Name(check.status()));
    return lines;
  }

  FakeOptions options_;
};

TEST_F(TryShardsTest, MergedReportsAreThoseOfOneCampaign) {
  for (const char* controller : {"good", "random-name", "second-crash", "counter", "secret",
                                 "stuck", "cached", "racy", "two-leaks"}) {
    SCOPED_TRACE(controller);
    const reports::Result whole = Run(controller);
    const absl::StatusOr<reports::Result> merged = MergeShards(RunShards(controller));
    ASSERT_TRUE(merged.ok()) << merged.status();
    for (const auto render : {reports::RenderTerminal, reports::RenderJunit})
      EXPECT_EQ(render(*merged), render(whole));
  }
}

TEST_F(TryShardsTest, MergedWalksAreThoseOfOneCampaign) {
  options_.walks = 8;
  for (const std::string controller : {"sturdy", "stuck"}) {
    const reports::Result whole = Run(controller);
    EXPECT_EQ(whole.verdict(), controller == "stuck" ? "failed" : "passed");
    const absl::StatusOr<reports::Result> merged = MergeShards(RunShards(controller, 2));
    ASSERT_TRUE(merged.ok()) << merged.status();
    EXPECT_EQ(reports::RenderTerminal(*merged), reports::RenderTerminal(whole));
  }
}

TEST_F(TryShardsTest, ShardsMustHaveTheSameNumberOfWalks) {
  options_.walks = 2;
  const reports::Result first = Run("good", 1, 2);
  options_.walks = 3;
  EXPECT_THAT(ErrorOf({{"1.json", first}, {"2.json", Run("good", 2, 2)}}),
              testing::HasSubstr("--swarm"));
}

TEST_F(TryShardsTest, WalksPassIfTheTimeBudgetEndsThemInOneShard) {
  options_.walks = 8;
  const reports::Result first = Run("good", 1, 2);
  options_.on.is_out_of_time = [left = 4]() mutable { return left-- <= 0; };
  const reports::Result merged =
      MergeShards({{"1.json", first}, {"2.json", Run("good", 2, 2)}}).value();
  EXPECT_EQ(merged.verdict(), "passed");
  EXPECT_THAT(merged.headline(), testing::HasSubstr("the time budget has ended them"));
}

TEST_F(TryShardsTest, WorkloadsShareAFindingAndTheGravestComesFirst) {
  std::vector<reports::Result> workloads = {Run("racy"), Run("random-name"), Run("random-name")};
  for (size_t i = 0; i < workloads.size(); ++i) workloads[i].set_workload(absl::StrCat(i));
  const reports::Result all = CombineWorkloads(workloads);
  ASSERT_EQ(all.causes_size(), 2);
  EXPECT_THAT(all.causes(0).workloads(), testing::ElementsAre("1", "2"));
  EXPECT_EQ(all.causes(1).title(), "Extra ConfigMap default/a");
}

TEST_F(TryShardsTest, ARegressionGivesAFindingNoIdButItsSavedOne) {
  const base::TempDirectory directory({testing::TempDir()});
  FakeSearch search(WithFake({"random-name"}, directory.name(), options_));
  ASSERT_TRUE(search.Begin().ok());
  search.Explore();
  const SearchView view = search.view();
  const RunResult& planned = view.exploration.results[view.exploration.causes.at(0).results[0]];
  const auto id_of = [&](const std::vector<RunResult>& runs) {
    Cause cause;
    for (size_t at = 0; at < runs.size(); ++at) cause.results.push_back(at);
    reports::CauseReport finding;
    AddRoots({view.session, view.reference, {.results = runs}}, cause, Environment({}), finding);
    Summarize(finding);
    return finding.id();
  };

  RunResult saved = planned;
  saved.position.clear();
  saved.roots = {{.subject = planned.roots.begin()->subject, .path = "another"}};
  const std::string other_id = id_of({saved});
  ASSERT_NE(other_id, id_of({planned}));
  saved.saved_id = id_of({planned});
  EXPECT_EQ(id_of({saved, planned}), id_of({planned}));
  saved.saved_id = other_id;
  EXPECT_EQ(id_of({saved, planned}), other_id);
}

TEST_F(TryShardsTest, AFaultThatNeverFiresInAShardPreventsAPass) {
  EXPECT_EQ(MergeShards(RunShards("misses"))->verdict(), "undecided");
}

TEST_F(TryShardsTest, ShardsDivideUpgradesToo) {
  CampaignIn(options_).set_upgrade_from("renamed");
  EXPECT_EQ(Outcomes(*MergeShards(RunShards("good"))), Outcomes(Run("good")));
}

TEST_F(TryShardsTest, OneShardDoesLessWorkAndNeverPasses) {
  const int all = Run("good").checks_size();
  for (const ShardFile& shard : RunShards("good")) {
    EXPECT_LT(shard.result.checks_size(), all);
    EXPECT_EQ(shard.result.verdict(), "undecided");
    EXPECT_FALSE(shard.result.incomplete().empty());
    EXPECT_THAT(reports::RenderJunit(shard.result), testing::HasSubstr("errors=\"1\""));
  }
}

TEST_F(TryShardsTest, RejectsMissingAndMismatchedShards) {
  const std::vector<ShardFile> good = RunShards("good", 2);
  const auto with = [&](const reports::Result& second) {
    return ErrorOf({good[0], {"other.json", second}});
  };
  using testing::HasSubstr;
  EXPECT_EQ(ErrorOf({good[1], good[0]}), "");
  EXPECT_EQ(ErrorOf({good[0]}), "missing shards: 2/2");
  EXPECT_THAT(with(good[0].result), HasSubstr("duplicate shard 1"));
  EXPECT_THAT(with(Run("good")), HasSubstr("not written with --shard"));
  EXPECT_THAT(with(Run("good", 2, 3)), HasSubstr("in its shard count"));
  EXPECT_THAT(with(Run("renamed", 2, 2)), HasSubstr("in its setting processes"));
  reports::Result interrupted = good[1].result;
  interrupted.mutable_shard()->set_interrupted(true);
  EXPECT_THAT(with(interrupted), HasSubstr("was interrupted"));
  CampaignIn(options_).add_invariant("true");
  EXPECT_THAT(with(Run("good", 2, 2)), HasSubstr("in its setting invariant"));
}

TEST_F(TryShardsTest, RejectsAFailedShardWithoutItsEvidence) {
  std::vector<ShardFile> cut(3, RunShards("random-name", 1)[0]);
  cut[0].result.clear_causes();
  cut[1].result.clear_campaign();
  cut[2].result.mutable_causes(0)->clear_shard();
  for (const ShardFile& file : cut) EXPECT_THAT(ErrorOf({file}), testing::HasSubstr("malformed"));
}

TEST_F(TryShardsTest, ShardsAreEqualPartsOfThePlan) {
  for (const uint32_t count : {4u, 50u}) {
    for (const uint32_t number : {1u, count}) {
      const reports::Shard shard = Run("many", number, count).shard();
      EXPECT_EQ(shard.taken_size(), (shard.planned_size() + count - number) / count);
    }
  }
}

TEST_F(TryShardsTest, DoesNotPassIfARunOfThePlanIsInNoShard) {
  std::vector<ShardFile> shards = RunShards("good", 2);
  shards[1].result.mutable_shard()->add_planned("a run of a nondeterministic controller");
  EXPECT_EQ(MergeShards(shards)->verdict(), "undecided");
}

TEST_F(TryShardsTest, AnInconclusiveShardMakesTheMergeInconclusive) {
  std::vector<ShardFile> shards = RunShards("good", 2);
  shards[1].result.add_inconclusive("it panicked");
  EXPECT_EQ(MergeShards(shards)->verdict(), "inconclusive");
}

TEST_F(TryShardsTest, NoTimeBudgetPassesUnlessEveryRunFits) {
  const reports::Result whole = Run("good");
  int runs_left = 0;
  options_.on.is_out_of_time = [&] { return runs_left-- <= 0; };
  for (int budget = 0;; budget += 3) {
    runs_left = budget;
    const reports::Result result = Run("good");
    if (runs_left >= 0) {
      EXPECT_EQ(result.verdict(), "passed");
      EXPECT_EQ(Outcomes(result), Outcomes(whole));
      break;
    }
    EXPECT_EQ(result.verdict(), "undecided");
    EXPECT_THAT(result.headline(), testing::HasSubstr("time budget"));
    EXPECT_EQ(result.campaign().untested_size(), -runs_left);
    EXPECT_THAT(reports::MatrixOf(result).DebugString(), testing::HasSubstr("outcome: untested"));
  }
}

TEST_F(TryShardsTest, AShardOutOfTimeLeavesTheMergeUndecided) {
  std::vector<ShardFile> shards = RunShards("good", 2);
  options_.on.is_out_of_time = [] { return true; };
  shards[1].result = Run("good", 2, 2);
  const reports::Result merged = *MergeShards(shards);
  EXPECT_EQ(merged.verdict(), "undecided");
  EXPECT_THAT(merged.headline(), testing::HasSubstr("shard 2/2: the time budget"));
}

}  // namespace
}  // namespace try_
