#include "base/temp_directory.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/files.h"

namespace base {
namespace {

void Fill(const std::string& directory, const std::string& file) {
  std::filesystem::create_directories(directory);
  std::ofstream(absl::StrCat(directory, "/", file)) << "something";
}

TEST(TempDirectoryTest, IsDeletedWithItsContents) {
  const std::string place = absl::StrCat(testing::TempDir(), "/place");
  std::filesystem::create_directories(place);
  std::string name;
  {
    const TempDirectory directory({place});
    name = directory.name();
    Fill(name + "/deep", "file");
  }
  ASSERT_NE(name, "");
  EXPECT_FALSE(std::filesystem::exists(name));
}

TEST(TempDirectoryTest, RemovesOnlyItsOwnAbandonedDirectories) {
  const std::string place = absl::StrCat(testing::TempDir(), "/shared");
  const std::string abandoned = absl::StrCat(place, "/stopgap-try-abc123");
  const std::string unrelated = absl::StrCat(place, "/stopgap-try-my-notes");
  const std::string clone = absl::StrCat(place, "/stopgap-main");
  Fill(abandoned, "made-by-stopgap-try");
  Fill(unrelated, "notes");
  Fill(clone, "made-by-stopgap-try");
  const TempDirectory in_use({place});

  const TempDirectory another({place});

  EXPECT_FALSE(std::filesystem::exists(abandoned));
  EXPECT_TRUE(std::filesystem::exists(unrelated));
  EXPECT_TRUE(std::filesystem::exists(clone));
  EXPECT_TRUE(std::filesystem::exists(in_use.name()));
  std::filesystem::remove_all(unrelated);
  std::filesystem::remove_all(clone);
}

}  // namespace
}  // namespace base
