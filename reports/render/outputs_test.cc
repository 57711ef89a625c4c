// Tests of where reports and schedules are written.

#include "reports/render/outputs.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "base/files.h"
#include "reports/render/schedule_directory.h"
#include "reports/result.h"

namespace reports {
namespace {

TEST(ScheduleDirectoryTest, SavesNothingOutside) {
  const std::string directory = testing::TempDir() + "/confined";
  EXPECT_EQ(ScheduleDirectory(directory).Save("../outside", "text"), "");
  EXPECT_FALSE(base::ReadFile(directory + "/outside").ok());
}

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

TEST(OutputsTest, AReportReplacesOnlyAReportOfItsFormat) {
  for (const auto format : {&OutputFiles::json, &OutputFiles::junit, &OutputFiles::sarif,
                            &OutputFiles::html, &OutputFiles::summary}) {
    OutputFiles files;
    files.*format = testing::TempDir() + "/report";
    for (const char* input : {"family: SCHEMA\n", R"({"kind": "ConfigMap"})", "# Notes\n"}) {
      ASSERT_TRUE(base::WriteFile(files.*format, input).ok());
      EXPECT_TRUE(absl::StrContains(CheckOutputs(files).message(), "refusing to overwrite"));
    }
    ASSERT_TRUE(base::WriteFile(files.*format, "").ok());
    EXPECT_TRUE(CheckOutputs(files).ok());
    ASSERT_TRUE(WriteOutputs(files, NewResult(kTryCommand)));
    EXPECT_EQ(CheckOutputs(files), absl::OkStatus());
  }
}

TEST(OutputsTest, TwoReportsCannotShareAFile) {
  OutputFiles files;
  files.json = testing::TempDir() + "/shared";
  files.html = testing::TempDir() + "/./shared";
  EXPECT_TRUE(absl::StrContains(CheckOutputs(files).message(), "named twice"));
}

class ShardFileTest : public testing::Test {
 protected:
  ShardFileTest() {
    Result result = NewResult(kTryCommand);
    result.mutable_shard()->add_taken("first");
    *result.add_workloads() = Result(result);
    files_.json = testing::TempDir() + "/shard.json";
    EXPECT_TRUE(WriteOutputs(files_, result));
    json_ = base::ReadFile(files_.json).value();
  }

  // Returns why ReadResult rejects a file with `text`, or "".
  std::string ErrorFor(const std::string& text) {
    EXPECT_TRUE(base::WriteFile(files_.json, text).ok());
    return std::string(ReadResult(files_.json).status().message());
  }

  OutputFiles files_;
  std::string json_;
};

TEST_F(ShardFileTest, AnEditedShardIsRejected) {
  EXPECT_EQ(ErrorFor(json_), "");
  const std::string checksum = ParseResult(json_)->shard().checksum();
  for (const std::string& removed : {std::string("\"first\""), checksum}) {
    EXPECT_EQ(ErrorFor(absl::StrReplaceAll(json_, {{removed, ""}})),
              files_.json +
                  ": has been changed since it was written (wrong checksum); run this shard again");
  }
}

TEST_F(ShardFileTest, DamageIsDescribedWithoutTheParsersTerms) {
  const std::string prefix = files_.json + ": expected the output of --json: ";
  for (const size_t size : {size_t{0}, json_.size() / 2, json_.rfind('}')}) {
    EXPECT_EQ(ErrorFor(json_.substr(0, size)),
              prefix + "this is not a complete JSON object; it may be truncated");
  }
  EXPECT_EQ(ErrorFor(R"({"name": 1})"), prefix + "this JSON object has no version");
  EXPECT_TRUE(ErrorFor(absl::StrReplaceAll(json_, {{"taken", "token"}}))
                  .starts_with(prefix + "the report has an invalid field: "));
}

}  // namespace
}  // namespace reports
