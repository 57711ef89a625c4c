// Checks shortest paths against a reference algorithm on random graphs, and checks determinism.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/explorer.h"
#include "engine/replay.h"
#include "engine/synthetic_graph.h"
#include "gtest/gtest.h"
#include "rapidcheck.h"
#include "rapidcheck/gtest.h"

namespace engine {
namespace {

// A random graph in which each edge is a step, a crash point or a choice.
struct RandomSystem {
  enum Kind : uint8_t { kStep, kCrash, kPick };
  struct Edge {
    uint32_t from;
    uint32_t to;
    uint32_t faults;
    Kind kind;
  };
  using State = uint32_t;
  struct Step {
    StepTraits traits;
    uint32_t edge = 0;  // edges.size() is the pass, with all crash points and choices.
  };
  std::vector<Edge> edges;

  std::vector<State> Initial() { return {0}; }
  Key128 Key(const State& state) { return {1, state}; }
  void Steps(const State& state, std::vector<Step>& steps) {
    for (uint32_t i = 0; i < edges.size(); ++i) {
      if (edges[i].from == state && edges[i].kind == kStep) steps.push_back({{edges[i].faults}, i});
    }
    steps.push_back({{}, static_cast<uint32_t>(edges.size())});
  }
  std::string Label(const State&, const Step& step) { return absl::StrCat("edge ", step.edge); }
  std::optional<State> Execute(const State& state, const Step& step, StepRun<State>& run) {
    if (step.edge < edges.size()) return edges[step.edge].to;
    for (const Edge& edge : edges) {
      if (edge.from != state || edge.kind == kStep) continue;
      if (edge.kind == kCrash) {
        run.CrashPoint(
            {.faults = edge.faults, .tag = static_cast<uint32_t>(&edge - edges.data())},
            [&] { return edge.to; }, [] { return std::string("crash"); });
      } else if (run.Choose(2, edge.faults, [](uint32_t) { return ChoiceText{"pick", "yes"}; })) {
        return edge.to;
      }
    }
    return state;
  }
  StateStatus Check(const State&, Visit&) { return StateStatus::kOpen; }
  size_t PropertyCount() { return 0; }
  size_t GoalCount() { return 0; }

  // The rank of each state by relaxation until nothing changes.
  std::vector<std::optional<Rank>> RanksByDefinition(uint32_t size) const {
    std::vector<std::optional<Rank>> ranks(size);
    ranks[0] = Rank{};
    for (bool changed = true; changed;) {
      changed = false;
      for (const Edge& edge : edges) {
        if (!ranks[edge.from]) continue;
        const Rank rank{ranks[edge.from]->faults + edge.faults, ranks[edge.from]->steps + 1};
        if (ranks[edge.to] && *ranks[edge.to] <= rank) continue;
        ranks[edge.to] = rank;
        changed = true;
      }
    }
    return ranks;
  }
};

RandomSystem DrawSystem(uint32_t size) {
  RandomSystem system;
  const int edges = *rc::gen::inRange(0, 25);
  for (int i = 0; i < edges; ++i) {
    system.edges.push_back(
        {*rc::gen::inRange<uint32_t>(0, size), *rc::gen::inRange<uint32_t>(0, size),
         *rc::gen::inRange<uint32_t>(0, 3),
         *rc::gen::element(RandomSystem::kStep, RandomSystem::kCrash, RandomSystem::kPick)});
  }
  return system;
}

// The states that a bound admits, each with its fewest faults, and the crashes.
struct WithinBound {
  std::map<uint32_t, uint32_t> states;
  std::set<uint32_t> crashes;  // Edge numbers.
};

// Searches the product of the states and both budgets, charging a crash to either budget.
WithinBound SearchBothBudgets(const RandomSystem& system, uint32_t faults_max) {
  WithinBound within;
  std::set<std::tuple<uint32_t, uint32_t, uint32_t>> seen;
  const auto visit = [&](auto& self, uint32_t state, uint32_t faults, uint32_t extra) -> bool {
    if (faults > faults_max || extra > 1) return false;
    if (!seen.emplace(state, faults, extra).second) return true;
    uint32_t& fewest = within.states.try_emplace(state, kNoLimit).first->second;
    fewest = std::min(fewest, faults + extra);
    for (uint32_t number = 0; number < system.edges.size(); ++number) {
      const RandomSystem::Edge& edge = system.edges[number];
      if (edge.from != state) continue;
      bool taken = self(self, edge.to, faults + edge.faults, extra);
      if (edge.kind != RandomSystem::kCrash) continue;
      if (edge.faults > 0) taken |= self(self, edge.to, faults + edge.faults - 1, extra + 1);
      if (taken) within.crashes.insert(number);
    }
    return true;
  };
  visit(visit, 0, 0, 0);
  return within;
}

RC_GTEST_PROP(OrderTest, AnExtraCrashReachesExactlyTheStatesWithinBothBudgets, ()) {
  RandomSystem system = DrawSystem(*rc::gen::inRange<uint32_t>(1, 14));
  for (uint32_t faults_max = 0; faults_max < 4; ++faults_max) {
    std::set<uint32_t> crashes;
    ExploreOptions options{.faults_max = faults_max, .extra_crash = true};
    options.on_crash = [&](uint32_t tag, uint32_t, uint32_t) { crashes.insert(tag); };
    Explorer explorer(system, options);
    const WithinBound expected = SearchBothBudgets(system, faults_max);
    RC_ASSERT(explorer.Explore().statistics.states == expected.states.size());
    RC_ASSERT(crashes == expected.crashes);
    for (const auto& state : expected.states) {
      const auto node = explorer.nodes().Find(system.Key(state.first));
      RC_ASSERT(node.has_value());
      RC_ASSERT(explorer.nodes().RankOf(*node).faults == state.second);
      RC_ASSERT(explorer.StateOf(*node) == state.first);
    }
  }
}

TEST(OrderTest, ALongerPathWithMoreBudgetLeftReplacesAShorterOne) {
  // State 2 follows a fault at once, and a crash later. Only the crash leaves a fault for state 3.
  RandomSystem system{{{0, 2, 1, RandomSystem::kStep},
                       {0, 1, 1, RandomSystem::kCrash},
                       {1, 2, 0, RandomSystem::kStep},
                       {2, 3, 1, RandomSystem::kStep},
                       {3, 4, 1, RandomSystem::kCrash}}};
  const auto states = [&](ExploreOptions options) {
    return Explorer(system, options).Explore().statistics.states;
  };
  EXPECT_EQ(states({.faults_max = 1}), 3u);
  EXPECT_EQ(states({.faults_max = 1, .extra_crash = true}), 4u);
  EXPECT_EQ(states({.extra_crash = true}), 5u);
}

RC_GTEST_PROP(OrderTest, FindsAReplayableShortestPathToEveryState, ()) {
  const uint32_t size = *rc::gen::inRange<uint32_t>(1, 10);
  RandomSystem system = DrawSystem(size);
  Explorer explorer(system, {});
  const Exploration result = explorer.Explore();
  const auto expected = system.RanksByDefinition(size);
  uint64_t reachable = 0;
  for (uint32_t state = 0; state < size; ++state) {
    const auto node = explorer.nodes().Find(system.Key(state));
    RC_ASSERT(node.has_value() == expected[state].has_value());
    if (!node) continue;
    ++reachable;
    RC_ASSERT(explorer.nodes().RankOf(*node) == *expected[state]);
    const Path path = explorer.PathTo(*node);
    RC_ASSERT(path.entries.size() == expected[state]->steps);
    const auto replayed = Replay(system, path);
    RC_ASSERT(replayed.path() == path);
    RC_ASSERT(*replayed.last() == state);
    const uint32_t faults = replayed.steps.empty() ? 0 : replayed.steps.back().faults;
    RC_ASSERT(faults == expected[state]->faults);
  }
  RC_ASSERT(result.statistics.states == reachable);
  RC_ASSERT(result.ended == Ended::kExhaustive);
}

// Formats the complete result of a search.
std::string Describe(SyntheticGraph graph, ExploreOptions options) {
  options.recovery_property = 1;
  options.spin_property = 2;
  Explorer explorer(graph, std::move(options));
  const Exploration result = explorer.Explore();
  const Statistics& s = result.statistics;
  std::string text = absl::StrCat(
      "ended ", static_cast<int>(result.ended), " states ", s.states, " edges ", s.edges, " runs ",
      s.runs, " passes ", s.passes, " crashes ", s.crash_points, " write_faults ", s.write_faults,
      " beyond ", s.beyond_bound, "+", s.beyond_picks, " steps ", s.steps_max, " by_faults ",
      absl::StrJoin(s.states_by_faults, ","), " bytes ", s.bytes, " recovery ",
      result.recovery.bottoms, "/", result.recovery.stuck.size(), "/", result.recovery.spins.size(),
      " longest ", result.recovery.longest_steps, "/", result.recovery.longest_passes);
  for (const PropertyRecord& property : result.properties) {
    absl::StrAppend(&text, "\n", property.premises, " premises, ", property.violations,
                    " violations");
    if (!property.first) continue;
    for (const PathEntry& entry : explorer.PathTo(*property.first).entries) {
      absl::StrAppend(&text, "; ", entry.step, entry.crash_point.label, " ", KeyText(entry.key));
    }
  }
  return text;
}

TEST(DeterminismTest, TwoSearchesAgree) {
  const SyntheticGraph graph{.size = 3000};
  EXPECT_EQ(Describe(graph, {.faults_max = 3}), Describe(graph, {.faults_max = 3}));
}

// The output must be identical for every compiler and machine.
TEST(DeterminismTest, MatchesTheGoldenOutput) {
  EXPECT_EQ(
      Describe({.size = 2000, .world_steps = 2, .writes = 2}, {.picks_per_step_max = 2}),
      "ended 0 states 2000 edges 70000 runs 22000 passes 18000 crashes 48000 write_faults 16000 "
      "beyond 0+0 steps 20 by_faults 1390,587,20,3 bytes 140852 recovery 1/0/0 longest 3/1\n"
      "2000 premises, 1 violations; pass 00000000000007d00000000000000684; "
      "pass 00000000000007d000000000000007b2; world 1 00000000000007d0000000000000025a; "
      "pass 00000000000007d0000000000000054f; pass 00000000000007d000000000000000c0; "
      "world 1 00000000000007d00000000000000571; world 1 00000000000007d000000000000002d9; "
      "world 1 00000000000007d00000000000000172; world 1 00000000000007d000000000000000c9; "
      "world 1 00000000000007d000000000000004b4; world 1 00000000000007d000000000000003f1\n"
      "1 premises, 0 violations\n"
      "4000 premises, 0 violations");
}

}  // namespace
}  // namespace engine
