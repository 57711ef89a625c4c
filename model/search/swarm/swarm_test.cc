#include "model/search/swarm/swarm.h"

#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/replay.h"
#include "gtest/gtest.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/swarm/generate.h"

namespace model {
namespace {

TEST(DrawScenarioTest, DrawsValidScenariosFromTheWholeVocabulary) {
  base::Random random(1);
  std::set<std::string> lines;
  for (int count = 0; count < 3000; ++count) {
    const auto drawn = ScenarioFromLines("walk", DrawScenario(random, random));
    ASSERT_TRUE(drawn.ok()) << drawn.status();
    lines.insert(drawn->lines.begin(), drawn->lines.end());
  }
  const std::string all = absl::StrJoin(lines, "\n");
  for (const sim::Act act : sim::ListableActs()) {
    EXPECT_TRUE(absl::StrContains(all, absl::StrCat("'", sim::ActName(act), "'")))
        << sim::ActName(act);
  }
  for (const lifecycle::api::Kind kind : lifecycle::api::DefaultKinds()) {
    EXPECT_TRUE(absl::StrContains(all, sim::AlterActName(kind) + "'")) << sim::AlterActName(kind);
  }
  const google::protobuf::Descriptor& world = *Scenario::World::descriptor();
  for (int at = 0; at < world.field_count(); ++at) {
    EXPECT_TRUE(absl::StrContains(all, world.field(at)->name() + ":")) << world.field(at)->name();
  }
}

TEST(SeedOfWalkTest, NearbySwarmsHaveNoWalkInCommon) {
  std::set<uint64_t> seeds;
  for (uint64_t swarm = 0; swarm < 10; ++swarm) {
    EXPECT_EQ(SeedOfWalk(swarm, 0), swarm);
    for (uint64_t index = 0; index < 1000; ++index) seeds.insert(SeedOfWalk(swarm, index));
  }
  EXPECT_EQ(seeds.size(), 10'000u);
  EXPECT_LT(*seeds.rbegin(), uint64_t{1} << 63);
}

TEST(RunWalkTest, TheQuietPhaseFindsAHangAndItsScheduleReplays) {
  // Without acknowledgments, nothing settles a run that reached another database.
  CheckOptions options = OptionsOfWalks({});
  Walked walked;
  walked.scenario =
      ScenarioFromLines("walk", {"endless: true", "family: MIGRATION", "files { version: 1 }",
                                 "policy: 'Always'", "world { other_database: true }"})
          .value();
  for (const std::string design : {"current", "older"}) {
    options.design = DesignByName(design).value();
    walked.bench = Workbench::Make(walked.scenario, options).value();
    WalkCounts counts;
    Walk walk(walked.bench->system(), walked.bench->initial(), counts);
    while (counts.faults == 0) {
      const std::vector<OperatorSystem::Step> steps = walk.Steps();
      walk.Take({steps.back().traits.faults > 0 ? steps.back() : steps.front()});
    }
    walk.RunQuietPhase();
    ASSERT_EQ(walk.failure().has_value(), design == "older");
    walked.failure = walk.failure();
    walked.moves = walk.moves();
  }
  ASSERT_TRUE(walked.failure->is_hang);
  walked.moves.resize(walked.failure->moves);
  const Violation shrunk = Shrink(std::move(walked), options);
  EXPECT_EQ(shrunk.property, PropertyNamed(kRecoveryEnds));
  const engine::Cycle& hang = shrunk.timeline.cycle();
  ASSERT_FALSE(hang.stem().empty() || hang.loop().empty());
  EXPECT_GT(hang.steps_skipped(), 0);
  EXPECT_GT(hang.loop(0).at_ms(), 3'600'000) << "the loop is from the end of the quiet phase";
  const auto file = engine::ParseSchedule(engine::FormatSchedule(shrunk.schedule), "s").value();
  const auto scenario = ScenarioFromLines("walk", file.schedule.scenario_lines).value();
  EXPECT_EQ(ReplaySchedule(scenario, file, {})->outcome, ReplayResult::Outcome::kViolated);
}

}  // namespace
}  // namespace model
