// Tests of scenario selection and the worker processes.

#include "gate/explore.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/files.h"
#include "gate/order.h"
#include "gate/progress.h"
#include "gate/workers.h"

namespace gate {
namespace {

// Points STOPGAP_ROOT at a temporary directory of scenarios.
class TemporaryRoot {
 public:
  explicit TemporaryRoot(const std::string& name)
      : root_(testing::TempDir() + "/" + name), before_(base::Root()) {
    setenv("STOPGAP_ROOT", root_.c_str(), 1);
  }
  ~TemporaryRoot() { setenv("STOPGAP_ROOT", before_.c_str(), 1); }

  void Add(const std::string& scenario, const std::string& text) const {
    const std::string file = absl::StrCat(root_, "/scenarios/", scenario, ".textproto");
    EXPECT_TRUE(base::WriteFile(file, text).ok());
  }

 private:
  const std::string root_;
  const std::string before_;
};

TEST(ScenariosTest, OnlySelectedFilesAreParsed) {
  const TemporaryRoot tree("one-is-wrong");
  tree.Add("good", "family: SCHEMA\n");
  tree.Add("wrong", "family: SCHEMA\nstatements: 65\n");
  const auto good = ScenariosNamed({"g*"});
  ASSERT_TRUE(good.ok()) << good.status();
  ASSERT_EQ(good->size(), 1u);
  EXPECT_EQ(good->front().name, "good");
  const std::vector<std::vector<std::string>> with_the_wrong = {{}, {"*"}, {"good", "wrong"}};
  for (const std::vector<std::string>& globs : with_the_wrong) {
    const auto refused = ScenariosNamed(globs);
    ASSERT_FALSE(refused.ok()) << absl::StrJoin(globs, " ");
    EXPECT_TRUE(absl::StrContains(refused.status().message(), "wrong.textproto:2: expected"));
  }
}

TEST(ScenariosTest, UnknownNameSuggestsSimilarOnes) {
  const TemporaryRoot tree("many");
  for (const char* name : {"migration-late", "schema-a", "schema-b", "schema-c", "schema-realm"}) {
    tree.Add(name, "family: SCHEMA\n");
  }
  const auto message = [](const std::string& glob) {
    return std::string(ScenariosNamed({glob}).status().message());
  };
  EXPECT_EQ(message("nope"), "no scenario is named \"nope\"; see scenarios/");
  EXPECT_EQ(message("realm"),
            "no scenario is named \"realm\"; see scenarios/; similar names: "
            "schema-realm");
  EXPECT_EQ(message("schema-raelm"),
            "no scenario is named \"schema-raelm\"; see scenarios/; similar names: "
            "schema-realm, schema-a, schema-b");
}

TEST(ScenariosTest, AFileWithAnotherExtensionIsToldSo) {
  const TemporaryRoot tree("extension");
  tree.Add("a", "family: SCHEMA\n");
  const std::string file = testing::TempDir() + "/mine.txtpb";
  ASSERT_TRUE(base::WriteFile(file, "family: SCHEMA\n").ok());
  EXPECT_EQ(ScenariosNamed({file}).status().message(),
            file + ": the name of a scenario file must end in .textproto");
  EXPECT_TRUE(absl::StartsWith(ScenariosNamed({file + "2"}).status().message(), "no scenario is"));
}

TEST(ScenariosTest, EveryGlobMustMatch) {
  const TemporaryRoot tree("several");
  for (const char* name : {"a", "b", "c"}) tree.Add(name, "family: SCHEMA\n");
  const std::vector<std::string> globs = {"c", "a", "?"};
  EXPECT_EQ(ScenariosNamed(globs)->size(), 3u) << "none is run twice";
  EXPECT_EQ(ScenariosNamed({"c", "a"})->front().name, "a") << "the order is that of all";
  EXPECT_FALSE(ScenariosNamed({"a", "z"}).ok());
}

TEST(ScenariosTest, NewOnesComeFirstAndThenTheSmallestAsMeasured) {
  const TemporaryRoot tree("order");
  for (const char* name : {"a", "b", "c"}) tree.Add(name, "family: SCHEMA\n");
  EXPECT_EQ(BySize(*ScenariosNamed({}), SizeOrder::kSmallestFirst), (std::vector<size_t>{0, 1, 2}));
  reports::GateReport report;
  for (const auto& [name, passes] : {std::pair{"a", 100}, {"b", 20}, {"removed", 1}}) {
    reports::ScenarioReport& scenario = *report.add_scenarios();
    scenario.set_scenario(name);
    scenario.set_work(passes);
  }
  ASSERT_TRUE(base::WriteFile(OrderPath(), OrderText(report)).ok());
  EXPECT_EQ(BySize(*ScenariosNamed({}), SizeOrder::kSmallestFirst), (std::vector<size_t>{2, 1, 0}));
}

TEST(ScenariosTest, TheRankPrefersWhatNoEarlierScenarioReaches) {
  const TemporaryRoot tree("rank");
  for (const char* name : {"a", "b", "c", "new"}) tree.Add(name, "family: SCHEMA\n");
  reports::GateReport report;
  const auto add = [&](const char* name, uint64_t ms, std::vector<std::string> rules) {
    reports::ScenarioReport& scenario = *report.add_scenarios();
    scenario.set_scenario(name);
    scenario.set_work(ms);
    scenario.set_states(ms / 10);
    for (const std::string& rule : rules) {
      scenario.add_rules()->set_name(rule);
      scenario.mutable_rules()->rbegin()->set_times(1);
    }
  };
  add("a", 20, {"x", "y"});
  add("b", 10, {"x", "y"});
  add("c", 900, {"x", "z"});
  ASSERT_TRUE(base::WriteFile(OrderPath(), OrderText(report)).ok());
  EXPECT_EQ(ByRank(*ScenariosNamed({})), (std::vector<size_t>{3, 1, 2, 0}));
  EXPECT_EQ(ByRank(*ScenariosNamed({}), ParseSuspects("a=2 b c=x gone=9")),
            (std::vector<size_t>{3, 0, 1, 2}));
  EXPECT_EQ(ByRank(*ScenariosNamed({}), ParseSuspects("a=2 c=3")),
            (std::vector<size_t>{3, 0, 2, 1}));
  EXPECT_EQ(RecordedStatesOf("c"), 90u);
  EXPECT_EQ(RecordedStatesOf("new"), std::nullopt);
}

TEST(ExploringTest, SmallScenariosThatBeginAlikeStartTogether) {
  const TemporaryRoot tree("similar");
  for (const char* name : {"a", "c", "e"}) tree.Add(name, "family: SCHEMA\n");
  for (const char* name : {"b", "d", "f"}) tree.Add(name, "family: SCHEMA\nfrom_start: true\n");
  ASSERT_TRUE(base::WriteFile(OrderPath(), "a 1\nb 2\nc 3\nd 90000\ne 80000\n").ok());
  EXPECT_EQ(BySimilarity(*ScenariosNamed({})), (std::vector<size_t>{5, 3, 4, 2, 0, 1}));
}

TEST(ExploringTest, ShardsGetEqualSumsOfSizes) {
  const TemporaryRoot tree("shards");
  for (const char* name : {"a", "b", "c", "d", "e"}) tree.Add(name, "family: SCHEMA\n");
  EXPECT_EQ(ShardsOf(*ScenariosNamed({}), 2), (std::vector<uint32_t>{1, 2, 1, 2, 1}));
  ASSERT_TRUE(base::WriteFile(OrderPath(), "a 10\nb 20\nc 100\nd 30\ne 40\n").ok());
  EXPECT_EQ(ShardsOf(*ScenariosNamed({}), 2), (std::vector<uint32_t>{2, 2, 1, 2, 2}));
  EXPECT_EQ(ShardsOf(*ScenariosNamed({}), 2, /*size_in_last=*/80),
            (std::vector<uint32_t>{1, 2, 1, 1, 2}));
}

TEST(ExploringTest, StartsWithTheLargestUnlessItMayStopEarly) {
  const TemporaryRoot tree("largest");
  for (const char* name : {"large", "new", "small"}) tree.Add(name, "family: SCHEMA\n");
  ASSERT_TRUE(base::WriteFile(OrderPath(), "large 20\nsmall 3\n").ok());
  ExploreRequest request;
  request.scenarios = *ScenariosNamed({});
  request.deadline = absl::InfinitePast();  // Only the order matters.
  std::vector<std::string> order;
  request.on_report = [&](reports::ScenarioReport& report) { order.push_back(report.scenario()); };
  ExploreAll(request);
  EXPECT_EQ(absl::StrJoin(order, " "), "new large small");

  order.clear();
  request.stops_after = [](const reports::ScenarioReport&) { return false; };
  ExploreAll(request);
  EXPECT_EQ(absl::StrJoin(order, " "), "new small large");
}

TEST(ExploringTest, FormatsProgress) {
  engine::Statistics statistics;
  statistics.states = 20'000;
  statistics.waiting = 153;
  statistics.states_by_faults = {500, 6'000, 13'500};
  EXPECT_EQ(Progress("schema-x", {.number = 41, .count = 174}, statistics),
            "schema-x (41 of 174): 20000 states, 153 waiting, 2 faults");
}

TEST(ExploringTest, ALogGetsALineEveryTenSeconds) {
  ProgressLog log(399, "scenarios", absl::FromUnixSeconds(0));
  EXPECT_EQ(log.TakeLine(5, absl::FromUnixSeconds(9)), "");
  EXPECT_EQ(log.TakeLine(6, absl::FromUnixSeconds(10)), "6 of 399 scenarios done (0:10)");
  EXPECT_EQ(log.TakeLine(7, absl::FromUnixSeconds(19)), "");
  EXPECT_EQ(log.TakeLine(7, absl::FromUnixSeconds(65)), "7 of 399 scenarios done (1:05)");
}

TEST(WorkersTest, CancelsATaskThatNeverEnds) {
  int questions = 0;
  int ended = 0;
  const auto count = [&](size_t, const std::optional<std::string>&) {
    ++ended;
    return true;
  };
  RunTasks({[] { return absl::StrCat(pause()); }}, 1, count, [&] { return ++questions < 2; });
  EXPECT_EQ(questions, 2);
  EXPECT_EQ(ended, 0);
}

TEST(WorkersTest, DeliversEveryOutputAndIsolatesCrashes) {
  const std::vector<Task> tasks = {[] { return std::string("a"); },
                                   []() -> std::string { _exit(7); },
                                   [] { return std::string(1 << 20, 'c'); }};
  std::vector<size_t> sizes(tasks.size());
  RunTasks(tasks, 2, [&](size_t index, const std::optional<std::string>& response) {
    sizes[index] = response ? response->size() : 99;
    return true;
  });
  EXPECT_EQ(sizes, (std::vector<size_t>{1, 99, 1 << 20}));
}

TEST(WorkersTest, CancelsRunningTasksOnRequest) {
  const std::vector<Task> tasks = {[] { return absl::StrCat(pause()); },
                                   [] { return std::string("b"); }};
  std::vector<size_t> ended;
  RunTasks(tasks, 2, [&](size_t index, const std::optional<std::string>&) {
    ended.push_back(index);
    return false;
  });
  EXPECT_EQ(ended, std::vector<size_t>{1});
}

TEST(WorkersTest, ReusesAChildUntilItFailsOrExceedsItsMemory) {
  int count = 0;
  const Task counts = [&] { return absl::StrCat(++count); };
  const std::vector<Task> tasks = {counts, counts, []() -> std::string { _exit(7); }, counts};
  const auto outputs = [&](size_t reuse_below_bytes, const std::vector<size_t>& bytes = {}) {
    std::string all;
    const auto add = [&](size_t, const std::optional<std::string>& one) {
      all += one.value_or("-");
      return true;
    };
    RunTasks(tasks, 1, add, /*keep_going=*/nullptr, reuse_below_bytes, bytes);
    return all;
  };
  EXPECT_EQ(outputs(SIZE_MAX), "12-1");
  EXPECT_EQ(outputs(1024), "11-1");
  EXPECT_EQ(outputs(SIZE_MAX / 2, {SIZE_MAX / 2, 1024}), "12-1");
  EXPECT_EQ(outputs(SIZE_MAX / 2, {1024, SIZE_MAX / 2}), "11-1");
}

}  // namespace
}  // namespace gate
