// Tests the search with a Budget (exploration.h).
#include <string>

#include "engine/drawn_graph.h"
#include "engine/explorer.h"
#include "gtest/gtest.h"

namespace engine {
namespace {

constexpr int kPassesInChain = 10;

// A chain of equal passes. A crash in pass N leaves the state "crashed N", which has no step.
DrawnGraph ChainOfPasses() {
  DrawnGraph graph;
  for (int at = 0; at < kPassesInChain; ++at) {
    graph.Scripted(std::to_string(at), "pass", {.recovers = true, .pass = true},
                   [at](StepRun<std::string>& run) {
                     run.CrashPoint(
                         {.tag = 1}, [&] { return "crashed " + std::to_string(at); },
                         [] { return std::string("stop"); });
                     return std::to_string(at + 1);
                   });
  }
  graph.Settle(std::to_string(kPassesInChain));
  return graph;
}

TEST(BudgetTest, SkipsRepeatedFaultsAndCountsThem) {
  DrawnGraph graph = ChainOfPasses();
  const Exploration result = Explorer(graph, {.budget = Budget{.states = 1}}).Explore();
  EXPECT_EQ(result.ended, Ended::kBudget);
  EXPECT_EQ(result.statistics.states_by_faults[0], kPassesInChain + 1u);
  EXPECT_EQ(result.statistics.crash_points, 2u)
      << "the first of its tag, and one within the budget";
  EXPECT_EQ(result.statistics.beyond_budget, kPassesInChain - 2u);
}

TEST(BudgetTest, InjectsEveryFaultOnceIfItIsLargeOrMoreIsNeeded) {
  for (const Budget& budget :
       {Budget{.states = 100}, Budget{.needs_more = [](const Ledger&) { return true; }}}) {
    DrawnGraph graph = ChainOfPasses();
    const Statistics statistics = Explorer(graph, {.budget = budget}).Explore().statistics;
    EXPECT_EQ(statistics.crash_points, uint64_t{kPassesInChain});
    EXPECT_EQ(statistics.beyond_budget, 0u);
  }
}

TEST(BudgetTest, FollowsARecoveryToItsEnd) {
  for (const bool recovers : {true, false}) {
    DrawnGraph graph;
    graph.Edge("start", "0", {.faults = 1}).Settle("start");
    for (int at = 0; at < 50; ++at)
      graph.Edge(std::to_string(at), std::to_string(at + 1), {.recovers = true});
    if (recovers) graph.Settle("50");
    EXPECT_EQ(Explorer(graph, {.budget = Budget{.states = 1}}).Explore().recovery.stuck.empty(),
              recovers);
  }
}

}  // namespace
}  // namespace engine
