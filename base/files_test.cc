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

TEST(FilesTest, KeepsTheLinkTheModeAndTheLineEnds) {
  namespace fs = std::filesystem;
  const fs::path directory = testing::TempDir() + "/kept";
  const fs::path target = directory / "shared/target", link = directory / "link";
  const fs::perms mode = fs::perms::owner_read | fs::perms::owner_write | fs::perms::group_write;
  fs::create_directories(target.parent_path());
  fs::create_symlink("shared/target", directory / "inner");
  fs::create_symlink("inner", link);
  ASSERT_TRUE(WriteFile(link, "a\r\nb").ok());
  fs::permissions(target, mode);

  EXPECT_TRUE(WriteFile(link, "a\r\nb\nc\n").ok());

  EXPECT_TRUE(fs::is_symlink(link));
  EXPECT_EQ(fs::status(target).permissions(), mode);
  EXPECT_EQ(ReadFile(target).value(), "a\r\nb\r\nc\r\n");
  fs::remove_all(directory);
}

TEST(FilesTest, AddsNoCarriageReturnToAFileWithMixedLineEnds) {
  const std::string file = testing::TempDir() + "/mixed";
  ASSERT_TRUE(WriteFile(file, "a\r\nb\n").ok());
  ASSERT_TRUE(WriteFile(file, "a\r\nb\nc\n").ok());
  EXPECT_EQ(ReadFile(file).value(), "a\r\nb\nc\n");
}

TEST(FilesTest, RefusesALoopOfLinks) {
  const std::string link = testing::TempDir() + "/loop";
  std::filesystem::create_symlink("loop", link);
  EXPECT_FALSE(WriteFile(link, "a").ok());
  EXPECT_TRUE(std::filesystem::is_symlink(link));
  std::filesystem::remove(link);
}

TEST(FilesTest, ComparesPathsThatDoNotExist) {
  EXPECT_TRUE(IsSameFile("missing", "./missing"));
  EXPECT_FALSE(IsSameFile("missing", "."));
}

}  // namespace
}  // namespace base
