// Tests schedule round trips and parse errors.
#include "engine/schedule.h"

#include <sys/stat.h>

#include <cstdlib>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "rapidcheck.h"
#include "rapidcheck/gtest.h"

namespace engine {
namespace {

const char kDigest[] = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

Schedule Example() {
  Schedule schedule{.scenario = "scenarios/schema approved.textproto",
                    .scenario_sha256 = kDigest,
                    .design = "current",
                    .options = {{"exact", "true"}, {"operations", "2"}},
                    .violates = "all-before-the-mark: two Jobs of one operation",
                    .path = {}};
  schedule.path.entries = {
      {"pass schema/a", {{3, "create job/a", 2, 4, "response lost, stored"}}, {}, {}},
      {"clock +5s", {}, {}, {}},
      {"pass schema/a", {}, {2, "stop after dispatch-mark schema/a"}, {}},
      {"a | b = c", {{0, "x=y", 1, 2, "(z)"}, {1, "", 1, 3, ""}}, {}, {}},
  };
  return schedule;
}

const char kExampleText[] =
    "# shown by the gate\n"
    "version: 2\n"
    "scenario: \"scenarios/schema approved.textproto\"\n"
    "scenario_sha256: \"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"\n"
    "design: \"current\"\n"
    "option { name: \"exact\" value: \"true\" }\n"
    "option { name: \"operations\" value: \"2\" }\n"
    "violates: \"all-before-the-mark: two Jobs of one operation\"\n"
    "initial: 0\n"
    "step { label: \"pass schema/a\" choice { point: 3 label: \"create job/a\" picked: 2 options: "
    "4 meaning: \"response lost, stored\" } }\n"
    "step { label: \"clock +5s\" }\n"
    "step { label: \"pass schema/a\" crash { ordinal: 2 label: \"stop after dispatch-mark "
    "schema/a\" } }\n"
    "step { label: \"a | b = c\" choice { point: 0 label: \"x=y\" picked: 1 options: 2 meaning: "
    "\"(z)\" } choice { point: 1 label: \"\" picked: 1 options: 3 meaning: \"\" } }\n"
    "step_count: 4\n";

// The parser's message about a text; "" if it accepts it.
std::string ErrorOf(const std::string& text) {
  const auto schedule = ParseSchedule(text, "f");
  if (schedule.ok()) return "";
  EXPECT_EQ(schedule.status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_FALSE(absl::StrContains(schedule.status().message(), "\n"));
  return std::string(schedule.status().message());
}

std::string ErrorWith(const std::string& from, const std::string& to) {
  EXPECT_TRUE(absl::StrContains(kExampleText, from)) << from;
  return ErrorOf(absl::StrReplaceAll(kExampleText, {{from, to}}));
}

TEST(ScheduleTest, IsReadableText) {
  EXPECT_EQ(FormatSchedule(Example(), {"shown by the gate"}), kExampleText);
}

TEST(ScheduleTest, ReadsBackWhatItWrote) {
  const auto read = ParseSchedule(kExampleText, "f");
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(read->schedule, Example());
}

TEST(ScheduleTest, KnowsTheLineOfEveryPart) {
  const auto read = ParseSchedule(kExampleText, "f");
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(read->scenario_line, 3u);
  EXPECT_EQ(read->design_line, 5u);
  EXPECT_EQ(read->option_lines, (std::vector<size_t>{6, 7}));
  EXPECT_EQ(read->violates_line, 8u);
  EXPECT_EQ(read->initial_line, 9u);
  EXPECT_EQ(read->entry_lines, (std::vector<size_t>{10, 11, 12, 13}));
  EXPECT_EQ(read->Expected(7, "more").message(), "f:7: expected more");
}

TEST(ScheduleTest, IgnoresCommentsAndCarriageReturns) {
  const std::string text = absl::StrReplaceAll(kExampleText, {{"\n", "\r\n#\r\n# more\n"}});
  const auto read = ParseSchedule(text, "f");
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(read->schedule, Example());
}

TEST(ScheduleTest, RejectsOtherVersions) {
  EXPECT_EQ(ErrorOf(""), "f:1: expected schedule version 2");
  EXPECT_EQ(ErrorWith("version: 2", ""), "f:1: expected schedule version 2");
  EXPECT_EQ(ErrorWith("version: 2", "version: 3 new_field: 1"),
            "f:2: expected schedule version 2, got 3");
  EXPECT_EQ(
      ErrorOf("stopgap schedule 1\n"),
      "f:1: expected schedule version 2, got the obsolete version 1; record the schedule again");
}

TEST(ScheduleTest, ReportsTheLineOfAnInvalidField) {
  EXPECT_EQ(ErrorWith("cdef\"", "cdeg\""), "f:4: expected a scenario_sha256 of 64 hex digits");
  EXPECT_EQ(ErrorWith("scenario:", "#"), "f:1: expected a scenario field");
  EXPECT_EQ(ErrorWith("design:", "#"), "f:1: expected a design field");
  EXPECT_EQ(ErrorWith("name:", "key:"),
            "f:6: expected a field of Option (name, value), got \"key\"");
  EXPECT_EQ(ErrorWith("initial: 0", "initial: -1"), "f:9: expected integer, got: -");
  EXPECT_EQ(ErrorWith("step_count: 4", "step_count: 5"), "f:14: expected step_count 4, got 5");
  EXPECT_EQ(ErrorWith("step_count: 4\n", ""), "f:14: expected step_count: the file is truncated");
  EXPECT_EQ(ErrorWith("_count: 4\n", ""), "f:14: expected step_count: the file is truncated");
  EXPECT_EQ(ErrorWith("count: 4\n", "count: 4\nversion: 2\n"), "f:15: expected version only once");
}

TEST(ScheduleTest, RejectsInvalidSteps) {
  EXPECT_EQ(ErrorWith("label: \"clock +5s\"", ""), "f:11: expected a step label");
  EXPECT_EQ(ErrorWith("picked: 2", "picked: 4"), "f:10: expected 0 < picked < options at point 3");
  EXPECT_EQ(ErrorWith("picked: 2", "picked: 0"), "f:10: expected 0 < picked < options at point 3");
  EXPECT_EQ(ErrorWith("options: 4", ""), "f:10: expected 0 < picked < options at point 3");
  EXPECT_EQ(ErrorWith("point: 1", "point: 0"),
            "f:13: expected choices in increasing order of point");
  EXPECT_EQ(ErrorWith("ordinal: 2", "ordinal: 0"), "f:12: expected a crash ordinal of at least 1");
}

TEST(ScheduleTest, AcceptsOtherLayouts) { EXPECT_EQ(ErrorWith(" { ", ": {\n  "), ""); }

TEST(ScheduleTest, SkipsReservedFields) {
  EXPECT_EQ(ErrorWith("+5s\"", "+5s\" key: \"2a\" parts: \"memory:0\""), "");
}

TEST(ScheduleTest, RejectsEveryTruncation) {
  const std::string whole = kExampleText;
  for (size_t size = 0; size < whole.size() - 1; ++size) {
    EXPECT_NE(ErrorOf(whole.substr(0, size)), "") << size;
  }
}

TEST(ScheduleTest, ReadsAFileAsWindowsSavesIt) {
  std::string saved = absl::StrReplaceAll(kExampleText, {{"\n", "\r\n"}});
  saved = "\xEF\xBB\xBF" + saved.substr(0, saved.size() - 2);
  EXPECT_EQ(ParseSchedule(saved, "f").value().schedule,
            ParseSchedule(kExampleText, "f").value().schedule);
}

TEST(ScheduleTest, ACommentEndsAtACarriageReturn) {
  const std::string saved = "# A comment.\r" + absl::StrReplaceAll(kExampleText, {{"\n", "\r"}});
  EXPECT_EQ(ErrorOf(saved), "");
}

TEST(ScheduleTest, RejectsOversizedInput) {
  EXPECT_EQ(ErrorOf(std::string(kScheduleBytesMax + 1, 'x')),
            "f:1: expected at most 1048576 bytes");
}

TEST(ScheduleTest, LoadsAFileAndNothingElse) {
  const std::string directory = testing::TempDir();
  const std::string file = absl::StrCat(directory, "/example.schedule");
  std::ofstream(file, std::ios::binary) << kExampleText;
  const auto read = LoadSchedule(file);
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(read->schedule, Example());
  EXPECT_EQ(LoadSchedule(directory).status().message(),
            absl::StrCat(directory, ": expected a schedule, and this is a directory"));
  EXPECT_EQ(LoadSchedule(file + ".none").status().message(),
            absl::StrCat(file, ".none: expected a schedule, and there is no such file"));
  EXPECT_EQ(LoadSchedule("/dev/null").status().message(),
            "/dev/null: expected a schedule, and this file is empty");
  EXPECT_EQ(LoadSchedule("/dev/zero").status().message(),
            "/dev/zero:1: expected at most 1048576 bytes");
  std::ofstream(file, std::ios::binary) << std::string(kScheduleBytesMax + 1, 'x');
  EXPECT_EQ(LoadSchedule(file).status().message(),
            absl::StrCat(file, ":1: expected at most 1048576 bytes"));
}

TEST(ScheduleTest, WarnsIfTheScenarioHasChanged) {
  EXPECT_FALSE(ScenarioChange(Example(), kDigest).has_value());
  EXPECT_EQ(ScenarioChange(Example(), std::string(64, 'f')),
            "scenario scenarios/schema approved.textproto has changed since this was recorded: "
            "sha256 0123456789ab then, ffffffffffff now");
}

// Arbitrary bytes, biased towards the format's special characters.
rc::Gen<std::string> AnyText() {
  return rc::gen::container<std::string>(rc::gen::oneOf(
      rc::gen::element('"', '\'', ' ', '\\', '{', '}', ':', '/', '#', '\n', 'e', 'x'),
      rc::gen::arbitrary<char>()));
}

Schedule AnySchedule() {
  Schedule schedule;
  schedule.scenario = *AnyText();
  schedule.scenario_sha256 = kDigest;
  schedule.design = *AnyText();
  schedule.violates = *AnyText();
  const int options = *rc::gen::inRange(0, 3);
  for (int i = 0; i < options; ++i) schedule.options.emplace_back(*AnyText(), *AnyText());
  schedule.path.initial = *rc::gen::arbitrary<uint32_t>();
  const int entries = *rc::gen::inRange(0, 4);
  for (int i = 0; i < entries; ++i) {
    PathEntry entry{.step = *AnyText(), .choices = {}, .crash_point = {}, .key = {}};
    uint32_t point = 0;
    const int choices = *rc::gen::inRange(0, 3);
    for (int c = 0; c < choices; ++c) {
      point += *rc::gen::inRange<uint32_t>(1, 1000);
      const uint32_t picked = *rc::gen::inRange<uint32_t>(1, 1000);
      entry.choices.push_back({point, *AnyText(), picked, picked + 1, *AnyText()});
    }
    if (*rc::gen::arbitrary<bool>())
      entry.crash_point = {*rc::gen::inRange<uint32_t>(1, 99), *AnyText()};
    schedule.path.entries.push_back(entry);
  }
  return schedule;
}

RC_GTEST_PROP(ScheduleTest, RoundTripsArbitraryStrings, ()) {
  const Schedule schedule = AnySchedule();
  const std::string text = FormatSchedule(schedule, {*AnyText()});
  const auto read = ParseSchedule(text, "f");
  RC_ASSERT(read.ok());
  RC_ASSERT(read->schedule == schedule);
}

RC_GTEST_PROP(ScheduleTest, NeverCrashesOnGarbage, ()) {
  const std::string text = *AnyText();
  RC_ASSERT(!ParseSchedule(text, "f").ok());
  RC_ASSERT(!ParseSchedule(absl::StrCat("version: 2\n", text), "f").ok());
}

// A file with one changed byte is either rejected or still round-trips.
RC_GTEST_PROP(ScheduleTest, ReadsOrRefusesAFileWithOneByteChanged, (char byte)) {
  std::string text = kExampleText;
  text[*rc::gen::inRange<size_t>(0, text.size())] = byte;
  const auto read = ParseSchedule(text, "f");
  if (!read.ok()) return;
  const auto again = ParseSchedule(FormatSchedule(read->schedule), "f");
  RC_ASSERT(again.ok());
  RC_ASSERT(again->schedule == read->schedule);
}

}  // namespace
}  // namespace engine
