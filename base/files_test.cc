// Tests of file writing and path checks.

#include "base/files.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"

namespace base {
namespace {

TEST(FilesTest, CreatesMissingDirectories) {
  const std::string directory = testing::TempDir() + "/new/and/deep";
  EXPECT_TRUE(CheckWritableDirectory(directory).ok());
  EXPECT_TRUE(CheckWritableDirectory("schedules").ok());
  EXPECT_TRUE(WriteFile(absl::StrCat(directory, "/file"), "bytes").ok());
  EXPECT_TRUE(CheckWritableDirectory(directory).ok());
  EXPECT_FALSE(CheckWritableDirectory(absl::StrCat(directory, "/file")).ok());
}

// Uses a link like /dev/stdout, so that a failure cannot damage the real one.
TEST(FilesTest, WritesThroughDescriptorLinks) {
  const std::string directory = absl::StrCat(testing::TempDir(), "/held-open");
  const std::string file = absl::StrCat(directory, "/message");
  const std::string link = absl::StrCat(directory, "/stdout");
  ASSERT_TRUE(WriteFile(file, "before ").ok());
  const int held = open(file.c_str(), O_WRONLY | O_APPEND);
  std::filesystem::create_symlink(absl::StrCat("/proc/self/fd/", held), link);

  EXPECT_TRUE(WriteFile(link, "after").ok());

  EXPECT_TRUE(std::filesystem::is_symlink(link));
  EXPECT_EQ(ReadFile(file).value(), "before after");
  close(held);
  std::filesystem::remove_all(directory);
}

TEST(FilesTest, ComparesPathsThatDoNotExist) {
  EXPECT_TRUE(IsSameFile("missing", "./missing"));
  EXPECT_FALSE(IsSameFile("missing", "."));
}

}  // namespace
}  // namespace base
