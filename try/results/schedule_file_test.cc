#include "try/results/schedule_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace try_ {
namespace {

constexpr char kScheduleHeader[] =
    "# proto-file: try/search/schedule.proto\n# proto-message: try_.schedule.Schedule\n";

constexpr char kScheduleText[] = R"(# proto-file: try/search/schedule.proto
# proto-message: try_.schedule.Schedule
campaign {
  processes { command: "manager" }
  steps { apply: "edit.yaml" }
  steps {
    patch { object: "Task/a" merge: '{"spec":{"a":1}}' }
  }
  states_max: 99
}
run {
  faults { action: "crash" trigger { moment: WHILE_IDLE } }
  faults { action: "early-step" steps: 2 trigger { moment: AT_RESTART } }
}
recording { trace: "9c" }
version: 2
sha256: "stale"
)";

schedule::Schedule ExampleSchedule() { return ParseSchedule(kScheduleText, "f").value().schedule; }

std::string ScheduleErrorWith(const std::string& before, const std::string& after) {
  const absl::Status status =
      ParseSchedule(absl::StrReplaceAll(kScheduleText, {{before, after}}), "f").status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  return std::string(status.message());
}

TEST(ScheduleFileTest, BeginsWithTheHeaderByWhichReplayRecognizesIt) {
  EXPECT_THAT(FormatSchedule(ExampleSchedule(), Environment({})),
              testing::StartsWith("# proto-file: try/search/schedule.proto\n"
                                  "# proto-message: try_.schedule.Schedule\n"));
}

TEST(ScheduleFileTest, HasAVersionAndRejectsAnotherOne) {
  const std::string text = FormatSchedule(ExampleSchedule(), Environment({}));
  EXPECT_THAT(text, testing::HasSubstr("\nversion: 2\n"));
  EXPECT_THAT(ScheduleErrorWith("version: 2", "new_field: 1\nversion: 3"),
              testing::StartsWith("f: expected schedule version 1 or 2, got 3"));
  EXPECT_THAT(ScheduleErrorWith("version: 2", "version: 0"), testing::HasSubstr("got 0"));
}

TEST(ScheduleFileTest, DropsTheValuesOfRulesThatAreGone) {
  const std::string rules = R"(
      rules { match { field: "a" when: ["gone", "varies"] } action: "ignore" reason: "kept" }
      rules { match { field: "a" when: "gone" } action: "ignore" reason: "never matches" }
      rules { match { check: "gone" } action: "warn" reason: "never matches" }
      states_max)";
  const config::Campaign campaign =
      ParseSchedule(absl::StrReplaceAll(kScheduleText, {{"states_max", rules}}), "f")
          .value()
          .settings.campaign;
  ASSERT_EQ(campaign.rules_size(), 1);
  EXPECT_THAT(campaign.rules(0).match().when(), testing::ElementsAre("varies"));
}

TEST(ScheduleFileTest, IsNotEditedBySavingItWithOtherLineEnds) {
  for (const std::string end : {"\r\n", "\r", " \t\n"}) {
    const std::string text =
        absl::StrReplaceAll(FormatSchedule(ExampleSchedule(), Environment({})), {{"\n", end}});
    const std::string saved = "\xEF\xBB\xBF" + text.substr(0, text.size() - end.size());
    EXPECT_FALSE(ParseSchedule(saved, "f").value().is_edited);
  }
}

TEST(ScheduleFileTest, NoticesAnEditedValueButNotAComment) {
  const std::string text = FormatSchedule(ExampleSchedule(), Environment({}));
  EXPECT_FALSE(ParseSchedule(text + "# A comment.\n", "f").value().is_edited);
  const std::string edited = absl::StrReplaceAll(text, {{"states_max: 99", "states_max: 98"}});
  EXPECT_TRUE(ParseSchedule(edited, "f").value().is_edited);
}

TEST(ScheduleFileTest, ALaterFindingReplacesThatOfAShard) {
  reports::CauseReport finding;
  finding.set_schedule(FormatSchedule(ExampleSchedule(), Environment({})));
  finding.add_injected_faults("a crash");
  finding.add_seen_in("a history");
  for (const std::string id : {"of-the-shard", "of-the-merge"}) {
    finding.set_id(id);
    AddFindingToSchedule(finding);
    const ScheduleFile file = ParseSchedule(finding.schedule(), "f").value();
    EXPECT_FALSE(file.is_edited);
    EXPECT_EQ(file.schedule.finding().id(), id);
    EXPECT_EQ(file.schedule.finding().injected_faults_size(), 1);
    EXPECT_EQ(file.schedule.finding().seen_in_size(), 0);
  }
}

TEST(ScheduleFileTest, HidesInheritedValuesAndRestoresThem) {
  const std::string value = "a \"secret\" value";
  const std::string patch = R"({"spec":{"a":"a \"secret\" value"}})";
  setenv("SCHEDULE_TOKEN", value.c_str(), 1);
  schedule::Schedule schedule = ExampleSchedule();
  config::Campaign& campaign = *schedule.mutable_campaign();
  campaign.add_env("SCHEDULE_TOKEN");
  campaign.mutable_processes(0)->add_command(value);
  campaign.mutable_steps(1)->mutable_patch()->set_merge(patch);
  schedule.mutable_run()->mutable_faults(0)->mutable_trigger()->mutable_write()->set_name(value);

  const std::string text = FormatSchedule(schedule, Environment({"SCHEDULE_TOKEN"}));
  EXPECT_THAT(text, testing::Not(testing::HasSubstr("secret")));
  const ScheduleFile file = ParseSchedule(text, "f", Environment({"SCHEDULE_TOKEN"})).value();
  EXPECT_FALSE(file.is_edited);
  EXPECT_EQ(file.settings.campaign.processes(0).command(1), value);
  EXPECT_EQ(file.settings.campaign.steps(1).patch().merge(), patch);
  EXPECT_EQ(file.schedule.run().faults(0).trigger().write().name(), value);
}

TEST(ScheduleFileTest, NamesTheLineOfAnInvalidSetting) {
  using testing::StartsWith;
  EXPECT_THAT(ScheduleErrorWith("99", "0"), StartsWith("f:9: states-max: expected an integer"));
  EXPECT_THAT(ScheduleErrorWith("Task/a", "a"), StartsWith("f:7: steps[1].patch.object: "));
  EXPECT_THAT(ScheduleErrorWith("1}}'", "'"),
              StartsWith("f:7: steps[1].patch.merge: expected a mapping"));
  EXPECT_THAT(ScheduleErrorWith("states_max", "states"),
              StartsWith("f:9: expected a field of Campaign"));
}

TEST(ScheduleFileTest, NamesTheLineOfAnInvalidRun) {
  EXPECT_EQ(ScheduleErrorWith("moment: WHILE_IDLE", ""),
            "f:12: expected the moment AFTER_WRITE or WHILE_IDLE for crash");
  EXPECT_EQ(ScheduleErrorWith("early-step", "late-step"),
            "f:13: expected an action that the sandbox injects");
  for (const char* steps :
       {"steps: 3 trigger {", "steps: 2 trigger { step: 1", "trigger { step: -1"})
    EXPECT_EQ(ScheduleErrorWith("steps: 2 trigger {", steps),
              "f:13: expected steps of the workload, which has 2");
}

// Returns the message for a schedule or a regression whose faults begin in line 5, one a line.
std::string ProblemOfFaults(const std::vector<std::string>& faults, bool is_regression = false) {
  std::string text = absl::StrCat(
      kScheduleHeader,
      is_regression ? "triggers { steps: 'a'" : "campaign { steps { apply: 'a' } }", "\nrun {\n");
  for (const std::string& fault : faults) absl::StrAppend(&text, "faults { ", fault, " }\n");
  absl::StrAppend(&text, is_regression ? "}}" : "}", "\nversion: 2\nsha256: 'stale'\n");
  return std::string(ParseAsWritten(text, "f").status().message());
}

TEST(ScheduleFileTest, NamesTheLineOfAFaultThatDoesNotFitTheOnesBeforeIt) {
  const auto at = [](const char* action, const char* moment) {
    return absl::StrCat("action: '", action, "' trigger { moment: ", moment, " }");
  };
  const std::string crash = at("crash", "WHILE_IDLE"), downtime = at("downtime", "AT_RESTART"),
                    lost = at("lost-request", "BEFORE_WRITE"),
                    held = at("early-step", "WHILE_HELD_UP"),
                    outage = at("api-outage", "WHILE_IDLE");
  const std::string needs_stop = "expected a crash, a shutdown or an upgrade before AT_RESTART";
  const std::string needs_holder =
      "expected an early step after a fault that holds up the controller, for WHILE_HELD_UP";
  EXPECT_EQ(ProblemOfFaults({}), "");
  EXPECT_EQ(ProblemOfFaults({outage, lost, held, crash, downtime}), "");
  EXPECT_EQ(ProblemOfFaults({at("shutdown", "AFTER_WRITE"), downtime}), "");
  EXPECT_EQ(ProblemOfFaults({downtime}), "f:5: " + needs_stop);
  EXPECT_EQ(ProblemOfFaults({crash, lost, downtime}), "f:7: " + needs_stop);
  EXPECT_EQ(ProblemOfFaults({held}), "f:5: " + needs_holder);
  EXPECT_EQ(ProblemOfFaults({crash, held}), "f:6: " + needs_holder);
  EXPECT_EQ(ProblemOfFaults({lost, at("race", "WHILE_HELD_UP")}), "f:6: " + needs_holder);
  EXPECT_EQ(ProblemOfFaults({outage, crash, outage}),
            "f:7: expected at most one fault of the cluster");
  EXPECT_EQ(ProblemOfFaults({at("upgrade", "WHILE_IDLE")}),
            "f:5: expected old_version for an upgrade");
  EXPECT_EQ(ProblemOfFaults({crash, at("evicted-pod", "AT_RESTART")}),
            "f:6: expected the pod for evicted-pod");
  EXPECT_EQ(ProblemOfFaults({crash, downtime}, /*is_regression=*/true), "");
  EXPECT_EQ(ProblemOfFaults({lost, downtime}, /*is_regression=*/true), "f:3: " + needs_stop);
}

TEST(ScheduleFileTest, OnlyAHolderMayDisconnectAllWatches) {
  const std::string all = "action: 'disconnected-watch' trigger { moment: AFTER_CONVERGENCE }";
  const std::string step = "action: 'early-step' trigger { moment: WHILE_HELD_UP }";
  EXPECT_EQ(ProblemOfFaults({all, step}), "");
  EXPECT_EQ(ProblemOfFaults({all}), "f:5: expected the group_kind for disconnected-watch");
  EXPECT_EQ(ProblemOfFaults({"action: 'delayed-watch'", step}),
            "f:5: expected the group_kind for delayed-watch");
}

TEST(ScheduleFileTest, NeedsARunAndSoDoesEachTrigger) {
  const auto problem = [](const char* fields) {
    const std::string text = absl::StrCat(kScheduleHeader, fields, "\nversion: 2\nsha256: 'a'\n");
    return std::string(ParseAsWritten(text, "f").status().message());
  };
  EXPECT_EQ(problem("campaign {}"), "f:1: expected a run");
  EXPECT_EQ(problem("triggers { run {} }"), "");
  EXPECT_EQ(problem("triggers { run {} }\ntriggers {}"), "f:4: expected a run");
}

TEST(ScheduleFileTest, RejectsEveryTruncatedFile) {
  const std::string text = kScheduleText;
  for (size_t size = 0; size < text.size() - 1; ++size)
    EXPECT_TRUE(absl::IsInvalidArgument(ParseSchedule(text.substr(0, size), "f").status())) << size;
  EXPECT_EQ(ScheduleErrorWith("sha256: \"stale\"\n", ""),
            "f:17: expected sha256: the file is truncated");
}

}  // namespace
}  // namespace try_
