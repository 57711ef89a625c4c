#include "sim/users/administrator.h"

#include <optional>
#include <set>
#include <vector>

#include "gtest/gtest.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

void AddManager(ActorWorld& at) {
  Process process;
  process.name = "manager";
  process.configuration = Cow<api::Configuration>(api::DefaultConfiguration());
  process.started_ms = at.world.now_ms - 100;
  process.memories[0].Edit().leases["realm"].holder = "another";
  Work work;
  work.resource = {api::Kind::kPtahSchema, "test", "s"};
  work.due.when = Due::When::kNever;
  process.work = {work};
  at.world.processes = {process};
}

bool SameBinding(const api::Configuration& a, const api::Configuration& b) {
  return a.executor_image == b.executor_image && a.ptah_version == b.ptah_version &&
         a.controller_state_version == b.controller_state_version &&
         a.runner_protocol_version == b.runner_protocol_version;
}

TEST(AdministratorTest, UpgradeChangesTheExecutorAndClearsMemory) {
  ActorWorld at;
  AddManager(at);
  at.world.person.Edit(Act::kUpgrade) = 1;
  EXPECT_EQ(at.Find(Act::kUpgrade)->cost, 1);
  at.Take(Act::kUpgrade);

  const Process& manager = at.world.processes[0];
  EXPECT_FALSE(SameBinding(*manager.configuration, api::DefaultConfiguration()));
  EXPECT_EQ(manager.configuration->user, api::DefaultConfiguration().user);
  EXPECT_TRUE(manager.memories[0]->leases.empty());
  EXPECT_EQ(manager.started_ms, at.world.now_ms);
  EXPECT_EQ(manager.work[0].due.when, Due::When::kNow);
  EXPECT_FALSE(at.Find(Act::kUpgrade).has_value());
}

TEST(AdministratorTest, MovesEachComponentOfTheBindingAlone) {
  using Moved = std::vector<bool>;
  const api::Configuration first = api::DefaultConfiguration();
  const auto moved_by = [&](Act act) -> Moved {
    const auto next = ReleaseStarted({.action = UserStep{act}});
    return {next->ptah_version != first.ptah_version, next->executor_image != first.executor_image,
            next->runner_protocol_version != first.runner_protocol_version,
            next->controller_state_version != first.controller_state_version};
  };
  EXPECT_EQ(moved_by(Act::kUpgradePtah), (Moved{true, false, false, false}));
  EXPECT_EQ(moved_by(Act::kUpgradeExecutor), (Moved{false, true, false, false}));
  EXPECT_EQ(moved_by(Act::kUpgradeProtocol), (Moved{false, false, true, false}));
  EXPECT_EQ(moved_by(Act::kUpgradeStorage), (Moved{false, false, false, true}));
}

TEST(AdministratorTest, ReplacesTheManagersImageWithoutTouchingTheBinding) {
  ActorWorld at;
  AddManager(at);
  at.world.person.Edit(Act::kReimage) = 1;
  at.Take(Act::kReimage);
  const api::Configuration& now = *at.world.processes[0].configuration;
  EXPECT_TRUE(SameBinding(now, api::DefaultConfiguration()));
  EXPECT_NE(now.controller_image, api::DefaultConfiguration().controller_image);
  EXPECT_NE(now.runner_image, api::DefaultConfiguration().runner_image);
}

TEST(AdministratorTest, ReplacesTheBuilderWithoutTouchingTheBinding) {
  ActorWorld at;
  AddManager(at);
  at.world.person.Edit(Act::kRebuild) = 1;
  EXPECT_EQ(at.Find(Act::kRebuild)->cost, 1);
  at.Take(Act::kRebuild);
  const api::Configuration& now = *at.world.processes[0].configuration;
  EXPECT_TRUE(SameBinding(now, api::DefaultConfiguration()));
  EXPECT_NE(now.builder_revision, api::DefaultConfiguration().builder_revision);
  EXPECT_TRUE(at.world.processes[0].memories[0]->leases.empty());
}

TEST(AdministratorTest, RollsBackToTheFirstRelease) {
  ActorWorld at;
  AddManager(at);
  at.world.person.Edit(Act::kUpgrade) = 1;
  at.world.person.Edit(Act::kRollBack) = 1;
  EXPECT_FALSE(at.Find(Act::kRollBack).has_value()) << "it is the first";
  at.Take(Act::kUpgrade);
  at.Take(Act::kRollBack);
  EXPECT_EQ(*at.world.processes[0].configuration, api::DefaultConfiguration());
}

TEST(AdministratorTest, RefusedReleaseLeavesTheManagerRunning) {
  ActorWorld at;
  AddManager(at);
  at.world.person.Edit(Act::kUpgrade) = 1;
  WorldStep step = *at.Find(Act::kUpgrade);
  EXPECT_NE(ReleaseStarted(step), std::nullopt);
  RefuseRelease(step);
  EXPECT_EQ(StepName(step), "refused-upgrade");
  EXPECT_EQ(ReleaseStarted(step), std::nullopt);

  const Process before = at.world.processes[0];
  at.Take(step);
  const Process& manager = at.world.processes[0];
  EXPECT_EQ(*manager.configuration, *before.configuration);
  EXPECT_EQ(manager.memories[0]->leases.size(), 1u) << "it was not even stopped";
  EXPECT_EQ(manager.started_ms, before.started_ms);
  EXPECT_EQ(manager.work[0].due, before.work[0].due);
  EXPECT_FALSE(at.Find(StepKind::kPerson).has_value()) << "the action is used up";
}

TEST(AdministratorTest, OverlapsTwoManagersAndRetiresTheFirst) {
  ActorWorld at;
  AddManager(at);
  at.world.person.Edit(Act::kOverlap) = 1;
  at.Take(Act::kOverlap);
  ASSERT_EQ(at.world.processes.size(), 2u);
  EXPECT_TRUE(at.world.processes[0].running);
  EXPECT_EQ(at.world.processes[0].memories[0]->leases.size(), 1u) << "the first remembers";
  EXPECT_TRUE(at.world.processes[1].memories[0]->leases.empty());
  EXPECT_NE(at.world.processes[0].name, at.world.processes[1].name);

  EXPECT_EQ(at.Find(Act::kRetire)->cost, 0);
  at.Take(Act::kRetire);
  EXPECT_FALSE(at.world.processes[0].running);
  EXPECT_TRUE(at.world.processes[0].work.empty());
  EXPECT_TRUE(at.world.processes[1].running);
  EXPECT_FALSE(at.Find(StepKind::kPerson).has_value());
}

TEST(AdministratorTest, ReleasesListsEveryDeployedRelease) {
  std::set<std::string> images;
  for (const api::Configuration& release : Releases()) {
    images.insert(release.controller_image);
  }
  EXPECT_EQ(images.size(), Releases().size());
  EXPECT_EQ(Releases()[0], api::DefaultConfiguration());
}

}  // namespace
}  // namespace sim
