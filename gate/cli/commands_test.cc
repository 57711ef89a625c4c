// End-to-end tests of the commands, run in-process through RunCommand.
#include "gate/cli/commands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "base/command.h"
#include "base/files.h"
#include "gate/documents.h"
#include "reports/render/json.h"
#include "reports/result.h"

namespace cli::gate_program {
namespace {

std::string Temporary(const std::string& name) {
  return absl::StrCat(testing::TempDir(), "/", name);
}

// Returns a function that runs the command `name` with further arguments.
auto Command(std::vector<std::string> name) {
  return [name](std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), name.begin(), name.end());
    return RunCommand(arguments);
  };
}
const auto Gate = Command({"gate"});
const auto Merge = Command({"merge"});
const auto Replay = Command({"replay"});
const auto Witness = Command({"witness"});

std::string Printed(const std::function<void()>& run) {
  testing::internal::CaptureStdout();
  run();
  return testing::internal::GetCapturedStdout();
}

// Expects exit code 2 and a single line on standard error, and returns that line.
std::string ErrorOf(const std::function<int()>& run) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(run(), base::kExitUsage);
  const std::string message = testing::internal::GetCapturedStderr();
  EXPECT_EQ(message.find('\n'), message.size() - 1) << message;
  return message;
}

// Returns the path of a schedule that violates a property.
std::string SavedSchedule() {
  const std::string directory = Temporary("saved");
  Printed([&] {
    EXPECT_EQ(Gate({"schema-always", "--exchange", "mark,create", "--faults-max", "1", "--quiet",
                    "--schedule-dir", directory}),
              base::kExitFailed);
  });
  return absl::StrCat(directory, "/latest/1.schedule");
}

TEST(GateTest, RejectsInvalidArguments) {
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"nope"}); }), "nope"));
  EXPECT_TRUE(
      absl::StrContains(ErrorOf([] { return Gate({"--exchange", "mark"}); }), "mark,create"));
  EXPECT_TRUE(
      absl::StrContains(ErrorOf([] { return Gate({"--exchange", "mark,mark"}); }), "steps"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"--faults-max", "-1"}); }), "integer"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"--colour"}); }), "unknown option"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"--json"}); }), "--json"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"surplus"}); }), "surplus"));
}

TEST(GateTest, ExhaustiveExcludesFaultsMax) {
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"--exhaustive", "--faults-max", "3"}); }),
                                "--exhaustive"));
}

TEST(GateTest, AddsACrashToTheScenariosOwnBound) {
  const auto shows = [](const std::string& flag, absl::string_view bound) {
    return absl::StrContains(
        Printed([&] { Gate({"migration-longest-window", "--verbose", flag}); }), bound);
  };
  EXPECT_TRUE(shows("--quiet", "up to 1 fault + 1 crash (1 in readings): 1\n"));
  EXPECT_TRUE(shows("--faults-max=1", "up to 1 fault: 1\n"));
}

TEST(GateTest, ListsOnlyIncompleteScenariosUnlessVerbose) {
  const auto lists = [](const std::string& flag) {
    return absl::StrContains(Printed([&] { Gate({"migration-always", "--faults-max=1", flag}); }),
                             "migration-always");
  };
  EXPECT_FALSE(lists("--quiet"));
  EXPECT_TRUE(lists("--verbose"));
  EXPECT_TRUE(lists("--states-max=5"));
}

TEST(GateTest, StartsWithTheLastFailureWithoutChangingTheReport) {
  // Returns standard error, and the first cause and the verdict without the numbered paths.
  const auto run = [](std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--exchange=mark,create", "--fail-fast", "--parallel=1",
                                       "--schedule-dir", Temporary("fail-fast")});
    testing::internal::CaptureStderr();
    const std::string printed = Printed([&] { EXPECT_EQ(Gate(arguments), base::kExitFailed); });
    return std::pair(
        testing::internal::GetCapturedStderr(),
        printed.substr(0, printed.find("  replay ")) + printed.substr(printed.find("\nverdict: ")));
  };
  const auto [progress, report] = run({"migration-rival", "schema-always"});
  EXPECT_THAT(progress, testing::StartsWith("stopgap: schema-always violates "));
  EXPECT_THAT(report, testing::HasSubstr(
                          "unreadable in 1 of 1 scenario; --fail-fast skipped 1 scenario; "));
  run({"migration-rival"});
  const auto [later_progress, later_report] = run({"migration-rival", "schema-always"});
  EXPECT_THAT(later_progress, testing::StartsWith("stopgap: migration-rival violates "));
  EXPECT_EQ(later_report, report);
}

TEST(GateTest, ExhaustiveListsGrowingScenarios) {
  const std::string exhaustive = Printed(
      [] { EXPECT_EQ(Gate({"migration-always", "--quiet", "--exhaustive"}), base::kExitOk); });
  EXPECT_TRUE(absl::StrContains(exhaustive, "\nexhaustive: 1 of 1 hold for any number of faults\n"))
      << exhaustive;
  const std::string limited = Printed([] {
    EXPECT_EQ(Gate({"migration-always", "--quiet", "--exhaustive", "--states-max", "50"}),
              base::kExitOk);
  });
  EXPECT_TRUE(absl::StrContains(limited, "  migration-always is still growing at 50 states\n"))
      << limited;
}

TEST(CoverageTest, ListsWritesAndRulesOfTheScenariosAskedFor) {
  const std::string file = Temporary("coverage.json");
  const std::string printed = Printed([&] {
    EXPECT_EQ(Gate({"--verbose", "schema-always", "--quiet", "--json", file}), base::kExitOk);
  });
  for (const char* text :
       {"apply-succeeded", "look-up-the-job", "mark-the-dispatch", "exempt: ", "\nreached: "}) {
    EXPECT_TRUE(absl::StrContains(printed, text)) << text;
  }
  EXPECT_TRUE(absl::StrContains(*base::ReadFile(file), "\"stops_before\""));
}

TEST(ParallelTest, MustBeFrom1To64) {
  for (const char* jobs : {"0", "65", "5000"}) {
    EXPECT_EQ(
        ErrorOf([&] { return Gate({"--parallel", jobs}); }),
        absl::StrCat("stopgap: --parallel: expected an integer from 1 to 64, got ", jobs, "\n"));
  }
}

TEST(ExplainCommandTest, ConnectsScenariosWithTheirGoals) {
  const auto explained = [](const std::vector<std::string>& words) {
    return Printed([&] { EXPECT_EQ(Command({"explain"})(words), base::kExitOk); });
  };
  EXPECT_TRUE(absl::StrContains(explained({"schema-never"}), "hold-back-the-plan"));
  EXPECT_TRUE(absl::StrContains(explained({"hold-back-the-plan"}), "schema-never"));
  EXPECT_TRUE(absl::StrContains(explained({"take", "over"}), "a conclusion"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return RunCommand({"explain", "schema-alway"}); }),
                                "schema-always"));
}

TEST(ReferenceTest, TheCheckedInPagesAreUpToDate) {
  EXPECT_EQ(gate::StaleReferencePages(), std::vector<std::string>());
}

// Runs the gate on schema-always and returns the path of its JSON result.
std::string FoundWith(const std::string& name, std::vector<std::string> options) {
  const std::string file = Temporary(name);
  options.insert(options.end(), {"schema-always", "--quiet", "--schedule-dir", Temporary("found"),
                                 "--json", file});
  Printed([&] { Gate(options); });
  return file;
}

TEST(MergeTest, ShardsGiveTheSameCausesAsOneRun) {
  const auto causes = [](const std::string& printed) {
    const size_t begin = printed.find("VIOLATION 1");
    return printed.substr(begin, printed.find("  replay ", begin) - begin);
  };
  const std::string whole = Printed([] {
    Gate({"schema-always", "--exchange=mark,create", "--faults-max=1", "--quiet", "--schedule-dir",
          Temporary("found")});
  });
  const std::string one =
      FoundWith("1.json", {"--exchange=mark,create", "--faults-max=1", "--shard=1/2"});
  const std::string two =
      FoundWith("2.json", {"--exchange=mark,create", "--faults-max=1", "--shard=2/2"});
  const std::string merged = Printed([&] {
    EXPECT_EQ(Merge({one, two, "--schedule-dir", Temporary("found")}), base::kExitFailed);
  });
  ASSERT_TRUE(absl::StrContains(merged, "VIOLATION 1")) << merged;
  EXPECT_EQ(causes(merged), causes(whole));
  EXPECT_TRUE(absl::StrContains(ErrorOf([&] { return Merge({one, one}); }), "duplicate"));
}

class MergeShardsTest : public testing::Test {
 protected:
  static reports::Result Shard(const std::string& shard, std::vector<std::string> scenarios) {
    scenarios.insert(scenarios.end(), {"--exhaustive", "--quiet", "--states-max=5",
                                       "--shard=" + shard, "--json", Temporary("shard.json")});
    Printed([&] { EXPECT_EQ(Gate(scenarios), base::kExitOk); });
    return reports::ReadResult(Temporary("shard.json")).value();
  }

  // Writes the shards to files, and returns the arguments of `merge`.
  static std::vector<std::string> Files(const std::vector<reports::Result>& shards) {
    std::vector<std::string> files;
    for (reports::Result shard : shards) {
      shard.mutable_shard()->clear_checksum();
      const std::string json = reports::WithChecksum(reports::ToJson(shard));
      files.push_back(Temporary(absl::StrCat("part-", files.size() + 1, ".json")));
      EXPECT_TRUE(base::WriteFile(files.back(), json).ok());
    }
    return files;
  }

  static std::string Rejection(const std::vector<reports::Result>& shards) {
    return ErrorOf([&] { return Merge(Files(shards)); });
  }

  const std::vector<std::string> names_ = {"migration-always", "schema-always", "schema-never"};
  reports::Result one_ = Shard("1/2", names_), two_ = Shard("2/2", names_);
};

TEST_F(MergeShardsTest, RestoresTheOrderOfTheScenarios) {
  std::vector<std::string> arguments = Files({two_, one_}), merged;
  arguments.insert(arguments.end(), {"--json", Temporary("merged.json")});
  Printed([&] { EXPECT_EQ(Merge(arguments), base::kExitOk); });
  const reports::Result result = reports::ReadResult(arguments.back()).value();
  for (const auto& scenario : result.gate().scenarios()) merged.push_back(scenario.scenario());
  EXPECT_EQ(merged, names_);
}

TEST_F(MergeShardsTest, RejectsAMissingShardOrScenario) {
  using testing::HasSubstr;
  EXPECT_THAT(Rejection({one_}), HasSubstr("missing shards: 2/2"));
  reports::Result without_result = one_;
  without_result.mutable_gate()->mutable_scenarios()->RemoveLast();
  EXPECT_THAT(Rejection({without_result, two_}),
              HasSubstr("no result for the scenario schema-never"));
  without_result.mutable_shard()->mutable_planned()->RemoveLast();
  EXPECT_THAT(Rejection({without_result, two_}), HasSubstr("in its list of scenarios"));
  without_result.clear_gate();
  EXPECT_THAT(Rejection({without_result, two_}), HasSubstr("malformed"));
  // The second machine lacked the scenario's file.
  reports::Result without_file = two_;
  without_file.mutable_shard()->mutable_inputs()->RemoveLast();
  EXPECT_THAT(Rejection({one_, without_file}), HasSubstr("in its scenario schema-never"));
  EXPECT_THAT(Rejection({without_file, one_}), HasSubstr("in its scenario schema-never"));
  // Both machines were to run all scenarios, but had only these.
  for (reports::Result* shard : {&one_, &two_}) shard->mutable_shard()->set_whole(true);
  EXPECT_THAT(Rejection({one_, two_}), HasSubstr("no result for the scenario migration-"));
}

TEST(MergeTest, DoesNotOverwriteItsInput) {
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Merge({"one.json", "--json", "one.json"}); }),
                                "overwritten"));
}

TEST(MergeTest, RejectsInvalidFiles) {
  const std::string file = Temporary("other.json");
  ASSERT_TRUE(base::WriteFile(file, "{\"scenarios\": 5}").ok());
  EXPECT_TRUE(absl::StrContains(ErrorOf([&] { return Merge({file}); }), file));
  ASSERT_TRUE(base::WriteFile(file, "{\"scenarios\": [\x01").ok());
  EXPECT_TRUE(absl::StrContains(ErrorOf([&] { return Merge({file}); }), "expected"));
  EXPECT_TRUE(
      absl::StrContains(ErrorOf([] { return Merge({testing::TempDir()}); }), "a directory"));
  ASSERT_TRUE(base::WriteFile(file, "{}").ok());
  EXPECT_TRUE(absl::StrContains(ErrorOf([&] { return Merge({file}); }), "no version"));
  ASSERT_TRUE(base::WriteFile(file, "{\"version\": 99, \"new\": true}").ok());
  EXPECT_TRUE(absl::StrContains(ErrorOf([&] { return Merge({file}); }),
                                "the report has version 99, but this build reads version"));
}

TEST(GateTest, ChecksOutputPathsFirst) {
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"--json", "-"}); }), "expected a file"));
  EXPECT_TRUE(
      absl::StrContains(ErrorOf([] { return Gate({"--json", "no/such/directory/report.json"}); }),
                        "there is no directory no/such/directory"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Gate({"--json", testing::TempDir()}); }),
                                "is a directory"));
}

TEST(GateTest, ChecksTheScheduleDirectoryFirst) {
  std::string message;
  const std::string printed = Printed([&] {
    message = ErrorOf([] { return Gate({"--schedule-dir", "/dev/null/some/schedules"}); });
  });
  EXPECT_EQ(message,
            "stopgap: /dev/null/some/schedules: cannot be written, /dev/null is not a directory\n");
  EXPECT_EQ(printed, "");
}

// Simulates a read-only checkout: a file blocks the default schedule directory.
class ReadOnlyCheckout {
 public:
  ReadOnlyCheckout() : before_(std::filesystem::current_path()) {
    const std::string directory = Temporary("read-only");
    EXPECT_TRUE(base::WriteFile(absl::StrCat(directory, "/schedules"), "").ok());
    setenv("STOPGAP_ROOT", before_.c_str(), 1);
    std::filesystem::current_path(directory);
  }
  ~ReadOnlyCheckout() {
    std::filesystem::current_path(before_);
    unsetenv("STOPGAP_ROOT");
  }

 private:
  const std::filesystem::path before_;
};

TEST(GateTest, PrintsSchedulesThatCannotBeSaved) {
  const ReadOnlyCheckout here;
  testing::internal::CaptureStderr();
  const std::string printed = Printed([] {
    EXPECT_EQ(Gate({"schema-always", "--exchange", "mark,create", "--faults-max", "1", "--quiet"}),
              base::kExitFailed);
  });
  const std::string message = testing::internal::GetCapturedStderr();
  EXPECT_TRUE(absl::StartsWith(message, "stopgap: schedules: cannot be written, ")) << message;
  EXPECT_TRUE(absl::StrContains(printed, "The schedule could not be saved")) << printed;
  EXPECT_TRUE(absl::StrContains(printed, "\nversion: 2\n")) << "it is not lost";
  EXPECT_FALSE(absl::StrContains(printed, "stopgap replay"));
}

TEST(GateTest, PrintsTheSameBytesTwice) {
  const auto run = [] { Gate({"migration-always", "--verbose", "--faults-max", "2"}); };
  const std::string first = Printed(run);
  EXPECT_TRUE(absl::StrContains(first, "migration-always"));
  EXPECT_EQ(first, Printed(run));
}

TEST(ReplayTest, ShowsTheSavedViolationAgain) {
  const std::string file = SavedSchedule();
  const auto run = [&] { EXPECT_EQ(Replay({file}), base::kExitFailed); };
  const std::string first = Printed(run);
  EXPECT_TRUE(absl::StrContains(first, "(unmarked-apply-has-no-job)")) << first;
  EXPECT_EQ(first, Printed(run));
}

TEST(ReplayTest, ShowsOneStepInDetail) {
  const std::string file = SavedSchedule();
  const std::string shown = Printed([&] { Replay({file, "--step", "1"}); });
  for (const char* heading :
       {"\nchanges\n", "\nstored state\n", "\nground truth (not visible to the controller)\n",
        "\nnext pass after a restart\n"}) {
    EXPECT_TRUE(absl::StrContains(shown, heading)) << heading << shown;
  }
  EXPECT_FALSE(absl::StrContains(shown, "\nobjects\n"));
  EXPECT_TRUE(absl::StrContains(Printed([&] { Replay({file, "--step", "1", "--objects"}); }),
                                "\nobjects\n"));
  EXPECT_TRUE(
      absl::StrContains(ErrorOf([&] { return Replay({file, "--step", "99999"}); }), "--step"));
}

TEST(ReplayTest, ShowsTheStepsOfTheSetUp) {
  const std::string file = SavedSchedule();
  const std::string all = Printed([&] { Replay({file, "--all"}); });
  const size_t last = all.find("\n -1  +0s  pass schema/a of manager\n");
  ASSERT_NE(last, std::string::npos) << all;
  EXPECT_THAT(all.substr(0, last), testing::HasSubstr("(lifecycle/schema/"));
  EXPECT_THAT(all.substr(last), testing::HasSubstr("\n  0  +0s  pass schema/a of manager\n"));
  const std::string one = Printed([&] { Replay({file, "--step", "-1", "--objects"}); });
  EXPECT_THAT(one, testing::StartsWith(" -1  +0s  pass schema/a of manager\n"));
  EXPECT_THAT(one, testing::HasSubstr("\nchanges\n"));
  EXPECT_THAT(ErrorOf([&] { return Replay({file, "--step", "-9999"}); }),
              testing::HasSubstr("--step: expected -"));
}

TEST(WitnessTest, ShowsAndSavesTheShortestTrace) {
  const std::string directory = Temporary("witnessed");
  const std::string shown = Printed([&] {
    EXPECT_EQ(Witness({"schema-always", "outcome OutcomeUnknown", "--schedule-dir", directory}),
              base::kExitOk);
  });
  EXPECT_TRUE(absl::StrContains(shown, "FAULT ")) << shown;
  const std::string file =
      absl::StrCat(directory, "/schema-always-outcome-OutcomeUnknown.schedule");
  ASSERT_TRUE(absl::StrContains(shown, absl::StrCat("replay ", file))) << shown;
  const std::string replayed = Printed([&] { EXPECT_EQ(Replay({file}), base::kExitOk); });
  const std::string timeline = replayed.substr(0, replayed.find("\nat the end"));
  EXPECT_EQ(shown.substr(0, timeline.size()), timeline);
}

TEST(WitnessTest, SeveralGoalsAreReachedInOneRun) {
  const std::string directory = Temporary("witnessed-together");
  const std::string shown = Printed([&] {
    EXPECT_EQ(Witness({"migration-node-gone-unattended", "step node", "act delete",
                       "--schedule-dir", directory}),
              base::kExitOk);
  });
  const size_t lost = shown.find("becomes unreachable");
  const size_t deleted = shown.find("a user deletes migration/a");
  EXPECT_NE(lost, std::string::npos) << shown;
  EXPECT_TRUE(deleted != std::string::npos && deleted > lost) << shown;
  const std::string never = Printed([&] {
    EXPECT_EQ(
        Witness({"migration-always", "step clock", "act suspend", "--schedule-dir", directory}),
        base::kExitFailed);
  });
  EXPECT_TRUE(absl::StrContains(never, "\"act suspend\" is never reached after \"step clock\""))
      << never;
}

TEST(WitnessTest, AnEarlierGoalDoesNotRuleOutALaterOne) {
  const auto code = [](const char* first, const char* second) {
    int exit_code = 0;
    Printed([&] {
      exit_code = Witness({"migration-always", first, second, "--faults-max", "1", "--schedule-dir",
                           Temporary("witnessed-in-order")});
    });
    return exit_code;
  };
  EXPECT_EQ(code("dispatch-mark", "outcome Unknown"), base::kExitOk)
      << "the marking pass must crash";
  EXPECT_EQ(code("conclusion dispatch", "conclusion withdraw"), base::kExitOk)
      << "both are in one pass";
  EXPECT_EQ(code("dispatch-mark", "conclusion withdraw"), base::kExitOk);
  EXPECT_EQ(code("conclusion record", "conclusion withdraw"), base::kExitFailed);
}

TEST(WitnessTest, ACrashIsAGoal) {
  const auto shown = [](int code, std::vector<std::string> goals) {
    goals.insert(goals.begin(), "migration-always");
    goals.insert(goals.end(), {"--faults-max=1", "--schedule-dir", Temporary("crashed")});
    return Printed([&] { EXPECT_EQ(Witness(goals), code); });
  };
  EXPECT_THAT(shown(base::kExitOk, {"job-created", "crash", "conclusion adopt"}),
              testing::HasSubstr("crashes right after it creates"));
  EXPECT_THAT(shown(base::kExitOk, {"job-created", "job-recorded"}),
              testing::Not(testing::HasSubstr("crashes")));
  shown(base::kExitFailed, {"crash", "crash"});
  shown(base::kExitFailed, {"pause"});
}

TEST(WitnessTest, AWriteThatAStopPreventsIsNotReached) {
  const std::string shown = Printed([] {
    EXPECT_EQ(Witness({"schema-slow-restart", "approval-spent", "claim-discarded", "--faults-max=1",
                       "--schedule-dir", Temporary("prevented")}),
              base::kExitOk);
  });
  EXPECT_THAT(shown, testing::HasSubstr("crashes right after it spends"));
}

TEST(WitnessTest, ReportsUnreachableGoals) {
  const std::string shown = Printed([] {
    EXPECT_EQ(Witness({"schema-always", "act suspend", "--faults-max", "1"}), base::kExitFailed);
  });
  EXPECT_TRUE(absl::StrContains(shown, "never reached")) << shown;
}

TEST(WitnessTest, RejectsInvalidArguments) {
  EXPECT_TRUE(absl::StrContains(
      ErrorOf([] { return Witness({"schema-always", "outcome Partial"}); }), "outcome"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Witness({"schema-*", "step kill"}); }),
                                "one scenario"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Witness({"schema-always"}); }), "GOAL"));
  EXPECT_TRUE(absl::StrContains(
      ErrorOf(
          [] { return Witness({"schema-always", "step kill", "--schedule-dir", "/dev/null/x"}); }),
      "/dev/null"));
}

// An invalid schedule file.
class BadSchedule {
 public:
  BadSchedule(const std::string& name, std::string bytes)
      : file_(Temporary(name)), bytes_(std::move(bytes)) {
    EXPECT_TRUE(base::WriteFile(file_, bytes_).ok());
  }

  // Expects an error at `line` that contains `expected`.
  void IsRefused(size_t line, absl::string_view expected) const {
    std::string message;
    Printed([&] { message = ErrorOf([&] { return Replay({file_}); }); });
    const std::string where = absl::StrCat("stopgap: ", file_, ":", line, ": ");
    EXPECT_TRUE(absl::StartsWith(message, where)) << message;
    EXPECT_TRUE(absl::StrContains(message, expected)) << message;
    EXPECT_EQ(*base::ReadFile(file_), bytes_) << "nothing is overwritten";
  }

 private:
  const std::string file_;
  const std::string bytes_;
};

// A text as lines that can be changed one by one.
class Lines {
 public:
  explicit Lines(const std::string& text) : lines_(absl::StrSplit(text, '\n')) {}

  // Returns the number, from 1, of the first line that starts with `prefix`.
  size_t Of(absl::string_view prefix) const {
    for (size_t at = 0; at < lines_.size(); ++at) {
      if (absl::StartsWith(lines_[at], prefix)) return at + 1;
    }
    ADD_FAILURE() << "no line begins with " << prefix;
    return 0;
  }
  std::string With(size_t line, const std::string& text) const {
    std::vector<std::string> changed = lines_;
    changed[line - 1] = text;
    return absl::StrJoin(changed, "\n");
  }
  // Returns the lines before `line`, followed by `text`.
  std::string UpTo(size_t line, const std::string& text) const {
    const std::vector<std::string> kept(lines_.begin(), lines_.begin() + line - 1);
    return absl::StrCat(absl::StrJoin(kept, "\n"), "\n", text);
  }
  const std::string& At(size_t line) const { return lines_[line - 1]; }

 private:
  std::vector<std::string> lines_;
};

TEST(ReplayTest, LocatesSyntaxErrors) {
  const std::string good = *base::ReadFile(SavedSchedule());
  BadSchedule("binary.schedule", std::string("\0\1\xff\n", 4)).IsRefused(1, "expected UTF-8");
  BadSchedule("huge.schedule", std::string(2 << 20, '#')).IsRefused(1, "expected at most");
  const std::string half = good.substr(0, good.size() / 2);
  BadSchedule("truncated.schedule", half)
      .IsRefused(1 + std::count(half.begin(), half.end(), '\n'), "truncated");
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Replay({"no/such/file"}); }),
                                "no/such/file: expected a schedule, and there is no such file"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Replay({testing::TempDir()}); }),
                                "expected a schedule, and this is a directory"));
  EXPECT_TRUE(absl::StrContains(ErrorOf([] { return Replay({"/dev/null"}); }),
                                "expected a schedule, and this file is empty"));
  ErrorOf([] { return Replay({}); });
}

TEST(ReplayTest, LocatesUnknownNames) {
  const Lines good(*base::ReadFile(SavedSchedule()));
  const size_t design = good.Of("design: ");
  BadSchedule("design.schedule", good.With(design, "design: 'exchange mark,dance'"))
      .IsRefused(design, "expected two different steps");
  BadSchedule("no-design.schedule", good.With(design, "design: 'newest'"))
      .IsRefused(design, "expected design \"current\"");
  BadSchedule("option.schedule",
              good.With(design, good.At(design) + "\noption { name: 'speed' value: 'fast' }"))
      .IsRefused(design + 1, "expected option exact=true");
  const size_t scenario = good.Of("scenario: ");
  std::string unknown = good.At(scenario);
  unknown.replace(unknown.find("schema-always"), 13, "schema-unknown");
  BadSchedule("scenario.schedule", good.With(scenario, unknown))
      .IsRefused(scenario, "expected a scenario");
  const size_t violates = good.Of("violates: ");
  for (const char* what : {"nonsense", "unmarked-apply-has-no-job and more"}) {
    BadSchedule("violates.schedule", good.With(violates, absl::StrCat("violates: '", what, "'")))
        .IsRefused(violates, "expected a property");
  }
  const size_t initial = good.Of("initial: ");
  BadSchedule("initial.schedule", good.With(initial, "initial: 7"))
      .IsRefused(initial, "expected initial from 0 to 0, got 7");
}

// Replays the text of a schedule. Returns the conclusion and the exit code.
std::pair<std::string, int> ReplayText(const std::string& name, const std::string& schedule) {
  const std::string file = Temporary(name);
  EXPECT_TRUE(base::WriteFile(file, schedule).ok());
  int code = -1;
  testing::internal::CaptureStderr();
  const std::string printed = Printed([&] { code = Replay({file}); });
  testing::internal::GetCapturedStderr();
  const size_t last = printed.rfind("\n\n");
  return {last == std::string::npos ? printed : printed.substr(last + 2), code};
}

TEST(ReplayTest, ReportsTheDivergingStep) {
  const Lines saved(*base::ReadFile(SavedSchedule()));
  const Lines good(saved.With(saved.Of("design: "), "design: 'current'"));  // It has no violation.
  const size_t first = good.Of("step {");
  for (const auto& [step, why] : std::vector<std::pair<std::string, std::string>>{
           {"step { label: 'pass schema/zz of manager' }",
            "step \"pass schema/zz of manager\" is not enabled"},
           {"step { label: 'pass schema/a of manager' choice { point: 99 picked: 1 options: 2 } }",
            "choice point 99"}}) {
    const auto [message, code] = ReplayText("diverged.schedule", good.With(first, step));
    EXPECT_EQ(code, base::kExitDiverged) << message;
    EXPECT_TRUE(absl::StartsWith(message, "diverged at step 0 (")) << message;
    EXPECT_TRUE(absl::StrContains(message, absl::StrCat(":", first, "): "))) << message;
    EXPECT_TRUE(absl::StrContains(message, why)) << message;
  }
}

TEST(ReplayTest, ReportsAFixedViolation) {
  const Lines good(*base::ReadFile(SavedSchedule()));
  // The current design follows the schedule and differs only in the last step.
  const auto [message, code] =
      ReplayText("fixed.schedule", good.With(good.Of("design: "), "design: 'current'"));
  EXPECT_EQ(code, base::kExitOk) << message;
  EXPECT_TRUE(absl::StartsWith(message, "holds now: unmarked-apply-has-no-job")) << message;
}

TEST(ReplayTest, AScheduleThatEndsEarlyStillShowsItsBug) {
  const Lines good(*base::ReadFile(SavedSchedule()));
  const auto [message, code] =
      ReplayText("short.schedule", good.UpTo(good.Of("step {") + 1, "step_count: 1\n"));
  EXPECT_EQ(code, base::kExitFailed) << message;
}

TEST(ReplayTest, ReportsADifferentViolation) {
  const Lines good(*base::ReadFile(SavedSchedule()));
  const auto [message, code] = ReplayText(
      "other.schedule",
      good.With(good.Of("violates: "), "violates: 'release-only-when-owed: not what it shows'"));
  EXPECT_EQ(code, base::kExitFailed) << message;
  EXPECT_TRUE(absl::StartsWith(message, "violated: ")) << message;
}

}  // namespace
}  // namespace cli::gate_program
