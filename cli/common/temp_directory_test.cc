#include "cli/common/temp_directory.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/files.h"

namespace cli {
namespace {

void Fill(const std::string& folder, const std::string& file) {
  std::filesystem::create_directories(folder);
  std::ofstream(absl::StrCat(folder, "/", file)) << "something";
}

TEST(WorkFolderTest, IsGoneInTheEndWithWhateverIsInIt) {
  const std::string place = absl::StrCat(testing::TempDir(), "/place");
  std::filesystem::create_directories(place);
  std::string name;
  {
    const WorkFolder folder({place});
    name = folder.name();
    Fill(name + "/deep", "file");
  }
  ASSERT_NE(name, "");
  EXPECT_FALSE(std::filesystem::exists(name));
}

TEST(WorkFolderTest, RemovesOnlyWhatWasMadeHereAndIsNobodysNow) {
  const std::string place = absl::StrCat(testing::TempDir(), "/shared");
  const std::string abandoned = absl::StrCat(place, "/stopgap-try-abc123");
  const std::string somebodys = absl::StrCat(place, "/stopgap-try-my-notes");
  const std::string clone = absl::StrCat(place, "/stopgap-main");
  Fill(abandoned, "made-by-stopgap-try");
  Fill(somebodys, "notes");
  Fill(clone, "made-by-stopgap-try");
  const WorkFolder in_use({place});

  const WorkFolder another({place});

  EXPECT_FALSE(std::filesystem::exists(abandoned));
  EXPECT_TRUE(std::filesystem::exists(somebodys));
  EXPECT_TRUE(std::filesystem::exists(clone));
  EXPECT_TRUE(std::filesystem::exists(in_use.name()));
  std::filesystem::remove_all(somebodys);
  std::filesystem::remove_all(clone);
}

}  // namespace
}  // namespace cli
