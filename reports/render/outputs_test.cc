// Tests of where reports and schedules are written.

#include "reports/render/outputs.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "base/files.h"
#include "reports/render/schedule_directory.h"

namespace reports {
namespace {

TEST(ScheduleDirectoryTest, NumbersRunsAndLinksTheLatest) {
  const std::string directory = testing::TempDir() + "/runs";
  ScheduleDirectory first(directory), second(directory);
  EXPECT_EQ(first.Save("1.schedule", "one"), directory + "/1/1.schedule");
  EXPECT_EQ(second.Save("1.schedule", "two"), directory + "/2/1.schedule");
  EXPECT_EQ(*base::ReadFile(directory + "/latest/1.schedule"), "two");
  EXPECT_EQ(*base::ReadFile(directory + "/1/1.schedule"), "one");
  testing::internal::CaptureStderr();
  ScheduleDirectory nowhere("/dev/null/runs");
  EXPECT_EQ(nowhere.Save("1.schedule", "one"), "");
  EXPECT_TRUE(absl::StrContains(testing::internal::GetCapturedStderr(), "/dev/null/runs"));
}

TEST(OutputsTest, JsonNeverReplacesAnotherKindOfFile) {
  OutputFiles files;
  files.json = testing::TempDir() + "/report";
  ASSERT_TRUE(base::WriteFile(files.json, "family: SCHEMA\n").ok());
  EXPECT_TRUE(absl::StrContains(CheckOutputs(files).message(), "not a JSON report"));
  for (const char* bytes : {"", "{}"}) {
    ASSERT_TRUE(base::WriteFile(files.json, bytes).ok());
    EXPECT_TRUE(CheckOutputs(files).ok()) << bytes;
  }
  files.html = testing::TempDir() + "/./report";
  EXPECT_TRUE(absl::StrContains(CheckOutputs(files).message(), "named twice"));
}

}  // namespace
}  // namespace reports
