// Checks that replays agree with the search, although a replay runs every comparison property and
// the search only samples them.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/explorer.h"
#include "engine/replay.h"
#include "engine/retake.h"
#include "model/judge/properties.h"
#include "model/scenarios/scenario.h"
#include "model/search/replay.h"
#include "sim/state/actor.h"
#include "sim/users/users.h"

namespace model {
namespace {

constexpr uint64_t kStates = 2'000;
constexpr uint32_t kReplays = 12;

// Returns one line per violation found by replaying the path.
std::vector<std::string> ViolationsOnReplay(OperatorSystem& system, const engine::Path& path) {
  std::vector<std::string> violations;
  const auto add = [&](const std::vector<engine::Finding>& findings) {
    for (const engine::Finding& finding : findings) {
      violations.push_back(
          absl::StrCat(InfoOf(static_cast<Property>(finding.property)).name, ": ", finding.text));
    }
  };
  const engine::Replayed<sim::World> replayed = engine::Replay(system, path);
  add(replayed.start_findings);
  for (const auto& step : replayed.steps) {
    add(step.findings);
    add(step.state_findings);
  }
  return violations;
}

class AgreementTest : public testing::TestWithParam<const char*> {};

TEST_P(AgreementTest, ReplayFindsNoViolationThatTheSearchMissed) {
  const auto scenario = LoadNamedScenario("scenarios", GetParam());
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const auto bench = Workbench::Make(*scenario, CheckOptions{});
  ASSERT_TRUE(bench.ok()) << bench.status();
  engine::ExploreOptions options;
  options.faults_max = 1;
  options.states_max = kStates;
  engine::Explorer<OperatorSystem> explorer((*bench)->system(), options);
  const engine::Exploration exploration = explorer.Explore();
  for (const engine::PropertyRecord& property : exploration.properties) {
    ASSERT_FALSE(property.first.has_value());
  }
  const auto states = static_cast<uint32_t>(exploration.statistics.states);
  for (uint32_t at = 1; at <= kReplays; ++at) {
    const uint32_t node = at * (states - 1) / kReplays;
    EXPECT_EQ(ViolationsOnReplay((*bench)->system(), explorer.PathTo(node)),
              std::vector<std::string>())
        << "at state " << node;
  }
}

// Pauses a pass before each call and deletes the approval it spent. The webhook then rejects the
// Job. This is not a disagreement, because the manager acted on the earlier state.
TEST(ApprovalRaceTest, DeletingTheApprovalDuringAPassViolatesNothing) {
  const auto scenario = LoadScenario("scenarios/approval/schema-approved.textproto");
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  const auto bench = Workbench::Make(*scenario, CheckOptions{});
  ASSERT_TRUE(bench.ok()) << bench.status();
  sim::World world = (*bench)->initial();
  for (const sim::WorldStep& step : (*bench)->actors().Offer(world)) {
    if (step.Is(sim::Act::kApprove)) {
      (*bench)->actors().Take(world, step);
      sim::EndStep(world, {});
      break;
    }
  }
  OperatorSystem::Step pass;
  pass.pass = true;
  int refused = 0;
  for (int passes = 0; passes < 6; ++passes) {
    for (size_t calls = 0;; ++calls) {
      std::optional<sim::World> paused = (*bench)->runner().PauseAfter(world, {0, 0}, calls);
      if (!paused) break;
      const lifecycle::api::Key approval{lifecycle::api::Kind::kPtahSchemaApproval, "shop",
                                         "a-approval-1"};
      sim::Delete((*bench)->server(), *paused, sim::kPersonUser, approval);
      sim::EndStep(*paused, {});
      const auto retaken = engine::Retake((*bench)->system(), *paused, pass, {}, 0, 0);
      for (const engine::Event& event : retaken.events) {
        refused += absl::StrContains(event.text(), "create job/") &&
                   absl::StrContains(event.response(), "denied");
      }
      for (const engine::Finding& finding : retaken.findings) ADD_FAILURE() << finding.text;
    }
    world = (*bench)->runner().Run(world, {0, 0});
  }
  EXPECT_GT(refused, 0);
}

INSTANTIATE_TEST_SUITE_P(Scenarios, AgreementTest,
                         testing::Values("schema-two-managers", "migration-two-managers",
                                         "schema-job-name-taken", "migration-create-late",
                                         "schema-upgraded", "migration-always"),
                         [](const auto& info) {
                           std::string name = info.param;
                           std::replace(name.begin(), name.end(), '-', '_');
                           return name;
                         });

}  // namespace
}  // namespace model
