#include "model/search/timeline.h"

#include <gtest/gtest.h>

#include "model/passes/facts.h"
#include "model/search/replay.h"

namespace model {
namespace {

engine::Fact Is(const char* of, const char* is) {
  engine::Fact fact;
  fact.set_of(of);
  fact.set_is(is);
  return fact;
}

std::string TextOf(const std::vector<engine::Fact>& facts) {
  std::string text;
  for (const engine::Fact& fact : facts) text += fact.of() + "=" + fact.is() + ";";
  return text;
}

TEST(FactsTest, ListsChangedAndRemovedFacts) {
  EXPECT_EQ(TextOf(ChangedFacts({Is("claim", "Apply"), Is("Lease", "free"), Is("phase", "Ready")},
                                {Is("Lease", "held"), Is("phase", "Ready"), Is("Job", "created")})),
            "Lease=held;Job=created;claim=;");
  EXPECT_EQ(TextOf(ChangedFacts({Is("a", "b")}, {Is("a", "b")})), "");
}

TEST(TimelineTest, RecordsActorsFaultsAndStateChanges) {
  const auto scenario = LoadScenario("scenarios/dispatch/schema-always.textproto");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const auto bench = Workbench::Make(*scenario, CheckOptions{});
  ASSERT_TRUE(bench.ok()) << bench.status();
  engine::Path path;
  path.entries.push_back(
      {"pass schema/a of manager", {}, {2, "stop after finalizer-added schema/a"}, {}});
  path.entries.push_back({"pass schema/a of manager", {}, {}, {}});
  const engine::Timeline timeline = TimelineOf(engine::Replay((*bench)->system(), path));
  ASSERT_EQ(timeline.steps_size(), 2);
  const engine::TimelineStep& stopped = timeline.steps(0);
  EXPECT_EQ(stopped.who(), "manager");
  EXPECT_EQ(stopped.about(), "schema/a");
  ASSERT_EQ(stopped.faults_size(), 1);
  EXPECT_EQ(stopped.faults(0), "the manager crashes right after it adds its finalizer");
  const std::vector<engine::Fact> stored(timeline.steps(1).stored().begin(),
                                         timeline.steps(1).stored().end());
  EXPECT_NE(TextOf(stored).find("claim=Apply, nothing dispatched;"), std::string::npos)
      << TextOf(stored);
}

}  // namespace
}  // namespace model
