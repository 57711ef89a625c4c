// Tests that schedules of version 1 are converted when they are read.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/files.h"
#include "google/protobuf/text_format.h"
#include "reports/result.h"
#include "try/results/schedule_file.h"

namespace try_::schedule_v1_test {
namespace {

using testing::ElementsAre;

// In all texts, $W stands for a write.
std::string Expanded(const std::string& text) {
  return absl::StrReplaceAll(text, {{"$W", "write { verb: 'create' kind: 'Job' occurrence: 1 }"}});
}

absl::StatusOr<schedule::Schedule> Read(const std::string& fields) {
  return ParseAsWritten(absl::StrCat("# proto-file: try/search/schedule.proto\n"
                                     "# proto-message: try_.schedule.Schedule\n"
                                     "campaign { steps { apply: 'a' } steps { apply: 'b' } }\n",
                                     Expanded(fields), "\nsha256: 'stale'\n"),
                        "f");
}

// Expects that `runs` become `run`, both in a schedule and in one of its triggers.
void ExpectConversion(const std::string& runs, const std::string& run) {
  schedule::Run expected;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(Expanded(run), &expected));
  const auto schedule = Read(absl::StrCat(runs, " triggers { steps: ['a', 'b'] ", runs, " }"));
  ASSERT_TRUE(schedule.ok()) << schedule.status();
  EXPECT_EQ(schedule->run().Utf8DebugString(), expected.Utf8DebugString());
  EXPECT_EQ(schedule->triggers(0).run().Utf8DebugString(), expected.Utf8DebugString());
}

constexpr char kOldCrash[] = "crash { action: 'crash' trigger { moment: AFTER_WRITE $W } }";
constexpr char kNewCrash[] = "faults { action: 'crash' trigger { moment: AFTER_WRITE $W } }";

TEST(ScheduleV1Test, OneRunKeepsItsFault) {
  ExpectConversion("runs {}", "");
  ExpectConversion("runs { fault { action: 'race' order: 2 trigger {} } }",
                   "faults { action: 'race' order: 2 trigger {} }");
}

TEST(ScheduleV1Test, TheStartOfALaterRunIsARestart) {
  ExpectConversion(
      absl::StrCat("runs { ", kOldCrash,
                   " } runs { fault { action: 'stale-state' trigger { $W } } }"),
      absl::StrCat(kNewCrash,
                   "faults { action: 'stale-state' trigger { moment: AT_RESTART $W } }"));
}

TEST(ScheduleV1Test, ACrashAtConvergenceIsOneWhileIdle) {
  ExpectConversion(
      "runs { crash { action: 'crash' trigger { moment: AFTER_CONVERGENCE step: 1 } } } runs {}",
      "faults { action: 'crash' trigger { moment: WHILE_IDLE step: 1 } }");
}

TEST(ScheduleV1Test, ABackgroundComesFirst) {
  const std::string node = "{ action: 'lost-node' pod: 'a/db' trigger { moment: WHILE_IDLE } }";
  const std::string lost = "action: 'lost-request' trigger { moment: BEFORE_WRITE $W }";
  ExpectConversion(absl::StrCat("runs { fault { ", lost, " background ", node, " } }"),
                   absl::StrCat("faults ", node, " faults { ", lost, " }"));
}

TEST(ScheduleV1Test, AnEarlyStepFollowsTheFaultThatHoldsUpTheController) {
  const auto held = [](int step) {
    return absl::StrCat(" faults { action: 'early-step' steps: 1 ",
                        "trigger { moment: WHILE_HELD_UP step: ", step, " } }");
  };
  ExpectConversion(
      "runs { fault { action: 'early-step' steps: 1 "
      "trigger { moment: BEFORE_WRITE $W during: 'lost-request' } } }",
      "faults { action: 'lost-request' trigger { moment: BEFORE_WRITE $W } }" + held(0));
  ExpectConversion(
      "runs { fault { action: 'early-step' steps: 1 group_kind: '/Pod' seconds: 5 "
      "trigger { step: 1 during: 'delayed-watch' } } }",
      "faults { action: 'delayed-watch' group_kind: '/Pod' seconds: 5 trigger {} }" + held(1));
  ExpectConversion(
      "runs { fault { action: 'early-step' steps: 1 "
      "trigger { moment: AFTER_CONVERGENCE step: 1 during: 'disconnected-watch' } } }",
      "faults { action: 'disconnected-watch' trigger { moment: AFTER_CONVERGENCE step: 1 } }" +
          held(1));
}

TEST(ScheduleV1Test, OnlyTheCrashOfTheOldVersionIsAnUpgrade) {
  ExpectConversion(
      absl::StrCat("runs { old_version: true ", kOldCrash, " } runs { ", kOldCrash, " } runs {}"),
      absl::StrCat(
          "old_version: true faults { action: 'upgrade' trigger { moment: AFTER_WRITE $W } }",
          kNewCrash));
}

TEST(ScheduleV1Test, AShutdownNeedsNoCrashToRestart) {
  const std::string shutdown = "{ action: 'shutdown' trigger { moment: AFTER_WRITE $W } }";
  ExpectConversion("runs { fault " + shutdown + " } runs { recording { replaces_pod: true } }",
                   "faults " + shutdown);
}

TEST(ScheduleV1Test, ANewPodBelongsToTheCrashBeforeIt) {
  ExpectConversion(
      absl::StrCat("runs { ", kOldCrash, " known_names: 'b' } runs { ", kOldCrash,
                   " known_names: ['a', 'b'] } runs { recording { replaces_pod: true } }"),
      absl::StrCat(
          kNewCrash,
          "faults { action: 'crash' replaces_pod: true trigger { moment: AFTER_WRITE $W } }",
          "known_names: ['a', 'b']"));
}

TEST(ScheduleV1Test, OnlyOneWholeRunKeepsItsRecording) {
  const schedule::Recording recording =
      Read("runs { recording { seed: 3 trace: '9c' avoids_long_jumps: true } }")->recording();
  EXPECT_EQ(recording.seed(), 3u);
  EXPECT_EQ(recording.trace(), "9c");
  EXPECT_TRUE(recording.avoids_long_jumps());
  EXPECT_FALSE(Read("runs { recording { trace: '9c' may_be_cut: true } }")->has_recording());
  EXPECT_FALSE(Read(absl::StrCat("runs { ", kOldCrash, " recording { trace: '9c' } } runs {}"))
                   ->has_recording());
}

TEST(ScheduleV1Test, RejectsWhatVersion2Rejects) {
  EXPECT_EQ(Read("").status().message(), "f:1: expected a run");
  EXPECT_EQ(Read("runs { fault { action: 'late-step' } }").status().message(),
            "f:4: expected an action that the sandbox injects");
  EXPECT_EQ(Read("runs {} runs { fault { action: 'downtime' } }").status().message(),
            "f:4: expected a crash, a shutdown or an upgrade before AT_RESTART");
  EXPECT_THAT(std::string(Read("run {}").status().message()),
              testing::StartsWith("f:4: expected a field"));
  EXPECT_THAT(std::string(Read("runs {}\nversion: 2").status().message()),
              testing::StartsWith("f:4: expected a field"));
}

TEST(ScheduleV1Test, KeepsATextThatIsNotUtf8) {
  const auto schedule = Read(R"(harm: '\377' runs { fault { action: 'race' pod: '\377' } })");
  ASSERT_TRUE(schedule.ok()) << schedule.status();
  EXPECT_EQ(schedule->harm(), "\377");
}

std::vector<std::string> StoredFiles(const std::string& name) {
  std::vector<std::string> texts;
  for (const auto& release : std::filesystem::directory_iterator("tests/releases"))
    texts.push_back(base::ReadFile(release.path() / name).value());
  EXPECT_GE(texts.size(), 3u);
  return texts;
}

void ExpectStoredCrash(const schedule::Run& run) {
  ASSERT_EQ(run.faults_size(), 1);
  EXPECT_EQ(run.faults(0).action(), "crash");
  EXPECT_EQ(run.faults(0).trigger().write().name(), "backup-*");
  EXPECT_THAT(run.known_names(), ElementsAre("backup-*"));
}

TEST(StoredScheduleTest, IsEditedOnlyIfAValueHasChanged) {
  for (const std::string& text : StoredFiles("try.schedule")) {
    const ScheduleFile file = ParseSchedule(text, "f").value();
    ExpectStoredCrash(file.schedule.run());
    EXPECT_EQ(file.schedule.harm(), "job-433b2c9b");
    EXPECT_FALSE(file.is_edited);
    // The conversion drops this value.
    const std::string edited = absl::StrReplaceAll(text, {{"writes: 1", "writes: 2"}});
    EXPECT_TRUE(ParseSchedule(edited, "f").value().is_edited);
  }
}

TEST(StoredScheduleTest, ARegressionKeepsItsTrigger) {
  for (const std::string& text : StoredFiles("try-regression.schedule")) {
    const schedule::Schedule regression = ParseAsWritten(text, "f").value();
    EXPECT_FALSE(regression.has_run());
    ASSERT_EQ(regression.triggers_size(), 1);
    ExpectStoredCrash(regression.triggers(0).run());
    EXPECT_EQ(regression.triggers(0).steps_size(), 1);
  }
}

TEST(StoredScheduleTest, ThatOfAShardIsSavedInVersion2WithItsOtherTriggers) {
  for (const std::string& text : StoredFiles("try-shard.json")) {
    reports::CauseReport finding = reports::ParseResult(text).value().causes(0);
    *finding.mutable_shard()->add_triggers() = finding.shard().triggers(0);
    finding.mutable_shard()->mutable_triggers(1)->set_key("another");
    AddFindingToSchedule(finding);
    const ScheduleFile file = ParseSchedule(finding.schedule(), "f").value();
    EXPECT_EQ(file.schedule.version(), 2u);
    EXPECT_FALSE(file.is_edited);
    ExpectStoredCrash(file.schedule.run());
    ASSERT_EQ(file.schedule.triggers_size(), 1);
    ExpectStoredCrash(file.schedule.triggers(0).run());
  }
}

}  // namespace
}  // namespace try_::schedule_v1_test
