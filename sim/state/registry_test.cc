#include "sim/state/registry.h"

#include <string>

#include "gtest/gtest.h"

namespace sim {
namespace {

constexpr char kTag[] = "host:5000/orders:v1";

TEST(RegistryTest, AMovedTagLeavesItsOldDigestAsItWas) {
  Registry registry;
  registry.AddTag(kTag, {.is_unparsable = true});
  const std::string bad = registry.Resolve(kTag);
  registry.MoveTag(kTag, {});

  EXPECT_NE(registry.Resolve(kTag), bad);
  EXPECT_FALSE(registry.ContentOf(kTag).is_unparsable);
  EXPECT_TRUE(registry.ContentOf(kTag, bad).is_unparsable);
  EXPECT_TRUE(registry.ContentOf(std::string(kTag) + "@" + bad).is_unparsable);
  EXPECT_TRUE(registry.HasHad(kTag, bad));
  EXPECT_FALSE(registry.HasHad("host:5000/orders:v2", bad));
  EXPECT_FALSE(registry.IsDeleted(bad));
}

TEST(RegistryTest, PruningDeletesOnlyWhatHasLostTheTag) {
  Registry registry;
  const std::string old = registry.Resolve(kTag);
  registry.MoveTag(kTag, {});
  registry.Prune(kTag);
  EXPECT_TRUE(registry.IsDeleted(old));
  EXPECT_FALSE(registry.IsDeleted(registry.Resolve(kTag)));
}

TEST(RegistryTest, ArtifactsAreGoodOnceTheDefectsAreUsedUp) {
  Registry registry;
  registry.SetNextDefects({Defect::kNone, Defect::kUnparsable});
  EXPECT_EQ(registry.TakeNextDefect(), Defect::kNone);
  EXPECT_EQ(registry.TakeNextDefect(), Defect::kUnparsable);
  EXPECT_EQ(registry.TakeNextDefect(), Defect::kNone);
}

}  // namespace
}  // namespace sim
