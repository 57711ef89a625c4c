// Tests that need more than a hundred random walks, or a long one.

#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "engine/replay.h"
#include "gtest/gtest.h"
#include "model/search/swarm/swarm.h"

namespace model {
namespace {

TEST(RunWalkTest, WalksPauseBeforeAnyCallAndCanBeReplayed) {
  const CheckOptions options = OptionsOfWalks({});
  std::set<std::string> pauses;
  for (uint64_t index = 0; index < 120; ++index) {
    WalkCounts counts;
    const absl::StatusOr<Walked> walked = RunWalk(SeedOfWalk(1, index), options, counts);
    ASSERT_TRUE(walked.ok()) << walked.status();
    EXPECT_NE(walked->end, engine::StateStatus::kOpen);
    const engine::Path path =
        PathOf(walked->bench->system(), walked->bench->initial(), walked->moves);
    const auto replayed = engine::Replay(walked->bench->system(), path);
    EXPECT_FALSE(replayed.divergence);
    EXPECT_TRUE(replayed.path() == path) << "a step leads to another state";
    for (const engine::PathEntry& entry : path.entries) {
      for (const engine::Choice& choice : entry.choices)
        pauses.insert(choice.label.substr(0, choice.label.find(' ', 7)));
    }
  }
  for (const char* pause : {"before read", "before list", "before patch", "before create"}) {
    EXPECT_TRUE(pauses.contains(pause)) << pause;
  }
}

TEST(RunWalkTest, ManyWalksInjectAFaultWhileSqlIsRunning) {
  constexpr int kWalks = 150;
  CheckOptions options = OptionsOfWalks({});
  options.caches = MakeCaches();
  int struck = 0;
  for (int seed = 0; seed < kWalks; ++seed) {
    WalkCounts counts;
    const Walked walked = RunWalk(SeedOfWalk(1, 5 * seed), options, counts).value();
    Walk walk(walked.bench->system(), walked.bench->initial(), counts);
    for (const Move& move : walked.moves) {
      const bool is_slow_run = !move.step.pass && move.step.world->Is(sim::RunStep::kPause);
      const bool is_fault = (move.step.traits.faults > 0 && !is_slow_run) ||
                            move.crash_point != 0 || !move.picks.empty();
      const auto is_running = [](const auto& run) { return run->state == sim::RunState::kRunning; };
      if (is_fault && absl::c_any_of(walk.state().runs, is_running)) {
        ++struck;
        break;
      }
      walk.Take(move);
    }
  }
  EXPECT_GE(struck, kWalks / 10);
}

TEST(RunWalkTest, ALongWaitBesideAFailingNeighbourIsNoHang) {
  const LoadedScenario scenario =
      ScenarioFromLines("walk",
                        {"endless: true family: SCHEMA policy: 'Always' window_seconds: 10800",
                         "others { family: SCHEMA namespace: 'other' }",
                         "artifacts: LAST_STATEMENT_FAILS person { what: 'delete-job' }"})
          .value();
  const auto bench = Workbench::Make(scenario, OptionsOfWalks({})).value();
  WalkCounts counts;
  Walk walk(bench->system(), bench->initial(), counts);
  const auto take = [&](const char* label) {
    for (const OperatorSystem::Step& step : walk.Steps()) {
      if (absl::StartsWith(bench->system().Label(walk.state(), step), label))
        return walk.Take({step});
    }
    return false;
  };
  while (!take("delete-job job/ptah-apply-b")) ASSERT_TRUE(take("pass schema/b"));
  walk.RunQuietPhase();
  EXPECT_FALSE(walk.failure()) << walk.failure()->text;
  EXPECT_GT(counts.steps, 15'000) << "the neighbour is not busy enough to test the budget";
}

}  // namespace
}  // namespace model
