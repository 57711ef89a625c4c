// Tests the detection of outdated gate results.

#include "gate/report_input.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "base/files.h"

namespace gate {
namespace {

TEST(IsNewerThanTest, UnreadableEntriesCountAsModified) {
  const std::string root = testing::TempDir() + "/looped";
  const std::string file = root + "/scenarios/one.textproto";
  ASSERT_TRUE(base::WriteFile(file, "").ok());
  const auto later = std::filesystem::last_write_time(file) + std::chrono::seconds(10);
  EXPECT_FALSE(IsNewerThan(root, {"scenarios", "missing"}, later));
  EXPECT_TRUE(IsNewerThan(root, {"scenarios"}, later - std::chrono::seconds(20)));
  std::filesystem::create_symlink("loop", root + "/scenarios/loop");
  EXPECT_TRUE(IsNewerThan(root, {"scenarios"}, later));
}

}  // namespace
}  // namespace gate
