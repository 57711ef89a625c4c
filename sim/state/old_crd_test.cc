#include "sim/state/old_crd.h"

#include <memory>

#include "gtest/gtest.h"
#include "lifecycle/api/migration.pb.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

constexpr char kMark[] = "status.activeOperation.dispatchStarted";

struct OldCrd : ActorWorld {
  OldCrd() {
    auto migration = std::make_shared<api::PtahMigration>();
    migration->mutable_metadata()->set_namespace_("test");
    migration->mutable_metadata()->set_name("m");
    Add(migration);
    world.person.Edit({.act = Act::kInstallCrds, .target = kMark}) = 1;
  }

  // Writes the dispatch mark and returns the stored object.
  api::PtahMigration Mark() {
    auto next = std::make_shared<api::PtahMigration>(*world.Get<api::PtahMigration>("test", "m"));
    next->mutable_status()->mutable_active_operation()->set_type("Apply");
    next->mutable_status()->mutable_active_operation()->set_dispatch_started(true);
    const api::Response response = Update(server, world, "test", next, api::Subresource::kStatus);
    EXPECT_TRUE(response.status.ok());
    return static_cast<const api::PtahMigration&>(*response.stored.object);
  }
};

TEST(OldCrdTest, SilentlyPrunesUnknownFields) {
  OldCrd at;
  const api::PtahMigration stored = at.Mark();
  EXPECT_FALSE(stored.status().active_operation().dispatch_started());
  EXPECT_EQ(stored.status().active_operation().type(), "Apply");
}

TEST(OldCrdTest, KeepsEverythingOnceTheNewOneIsInstalled) {
  OldCrd at;
  at.Take(Act::kInstallCrds);
  EXPECT_TRUE(PrunedFields(at.world).empty());
  EXPECT_TRUE(at.Mark().status().active_operation().dispatch_started());
}

TEST(OldCrdTest, LacksFieldsOfAStatusOnly) {
  EXPECT_TRUE(IsStatusField(kMark));
  EXPECT_TRUE(IsStatusField("status.pendingObservation"));
  EXPECT_FALSE(IsStatusField("spec.suspend"));
  EXPECT_FALSE(IsStatusField("status.noSuchField"));
  EXPECT_FALSE(IsStatusField(""));
}

}  // namespace
}  // namespace sim
