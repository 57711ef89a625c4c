#include "cli/common/command.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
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
#include "cli/arguments.h"
#include "cli/gate/explore.h"
#include "base/files.h"
#include "cli/report/gate_input.h"
#include "cli/common/schedule_directory.h"
#include "cli/test_record.h"
#include "cli/tree.h"
#include "cli/gate/workers.h"

namespace cli {
namespace {

std::string Temporary(const std::string& name) {
  return absl::StrCat(testing::TempDir(), "/", name);
}

std::string Printed(const std::function<void()>& run) {
  testing::internal::CaptureStdout();
  run();
  return testing::internal::GetCapturedStdout();
}

// Returns what is said of bad input: one line on standard error, and exit code 2.
std::string Refusal(const std::function<int()>& run) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(run(), kWrongInput);
  const std::string said = testing::internal::GetCapturedStderr();
  EXPECT_EQ(said.find('\n'), said.size() - 1) << said;
  return said;
}

// A schedule of a violation: what the gate saves when two steps are exchanged.
std::string SavedSchedule() {
  const std::string folder = Temporary("saved");
  Printed([&] {
    EXPECT_EQ(Gate({"--scenario", "schema-always", "--exchange", "mark,create", "--faults-max", "1",
                    "--quiet", "--save", folder}),
              kUnreadableWindow);
  });
  return absl::StrCat(folder, "/latest/1.schedule");
}

// A tree of its own, as ./stopgap would name it, with nothing in it but scenarios.
class OtherTree {
 public:
  explicit OtherTree(const std::string& name) : root_(Temporary(name)), before_(Root()) {
    setenv("STOPGAP_ROOT", root_.c_str(), 1);
  }
  ~OtherTree() { setenv("STOPGAP_ROOT", before_.c_str(), 1); }

  void Add(const std::string& scenario, const std::string& text) const {
    const std::string file = absl::StrCat(root_, "/scenarios/", scenario, ".textproto");
    EXPECT_TRUE(WriteFile(file, text).ok());
  }

 private:
  const std::string root_;
  const std::string before_;
};

TEST(ScenariosTest, OnlyThoseAskedForHaveToBeRight) {
  const OtherTree tree("one-is-wrong");
  tree.Add("good", "family: SCHEMA\n");
  tree.Add("wrong", "family: SCHEMA\nstatements: 65\n");
  const auto good = ScenariosNamed({"g*"});
  ASSERT_TRUE(good.ok()) << good.status();
  ASSERT_EQ(good->size(), 1u);
  EXPECT_EQ(good->front().name, "good");
  const std::vector<std::vector<std::string>> with_the_wrong = {{}, {"*"}, {"good", "wrong"}};
  for (const std::vector<std::string>& globs : with_the_wrong) {
    const auto refused = ScenariosNamed(globs);
    ASSERT_FALSE(refused.ok()) << absl::StrJoin(globs, " ");
    EXPECT_TRUE(absl::StrContains(refused.status().message(), "wrong.textproto:2: expected"));
  }
}

TEST(ScenariosTest, ANameThatNothingHasIsAnsweredWithTheNearest) {
  const OtherTree tree("many");
  for (const char* name : {"migration-late", "schema-a", "schema-b", "schema-c", "schema-realm"}) {
    tree.Add(name, "family: SCHEMA\n");
  }
  const auto said = [](const std::string& glob) {
    return std::string(ScenariosNamed({glob}).status().message());
  };
  EXPECT_EQ(said("nope"), "no scenario is named \"nope\"; see the 5 in scenarios/");
  EXPECT_EQ(said("realm"),
            "no scenario is named \"realm\"; see the 5 in scenarios/, the nearest of which: "
            "schema-realm");
  EXPECT_EQ(said("schema-raelm"),
            "no scenario is named \"schema-raelm\"; see the 5 in scenarios/, the nearest of which: "
            "schema-realm, schema-a, schema-b");
}

TEST(ScenariosTest, SeveralMayBeAskedForAndEachHasToBeThere) {
  const OtherTree tree("several");
  for (const char* name : {"a", "b", "c"}) tree.Add(name, "family: SCHEMA\n");
  const auto arguments =
      Arguments::Parse({"--scenario", "c", "--scenario=a", "--scenario", "?"}, ObservingOptions());
  ASSERT_TRUE(arguments.ok()) << arguments.status();
  const std::vector<std::string> globs = arguments->All("--scenario");
  EXPECT_EQ(globs, (std::vector<std::string>{"c", "a", "?"}));
  EXPECT_EQ(ScenariosNamed(globs)->size(), 3u) << "none is run twice";
  EXPECT_EQ(ScenariosNamed({"c", "a"})->front().name, "a") << "the order is that of all";
  EXPECT_FALSE(ScenariosNamed({"a", "z"}).ok());
  EXPECT_FALSE(Arguments::Parse({"--jobs", "1", "--jobs", "2"}, ObservingOptions()).ok());
}

TEST(ScenariosTest, AGlobWithAPlusMeansEveryPairThatGoesTogether) {
  const OtherTree tree("pairs");
  tree.Add("a", "family: SCHEMA\n");
  tree.Add("b1", "family: SCHEMA\n");
  tree.Add("b2", "family: MIGRATION\nfiles { version: 1 }\n");
  tree.Add("b3", "family: SCHEMA\n");
  const auto pairs = ScenariosNamed({"a+b*", "b1"});
  ASSERT_TRUE(pairs.ok()) << pairs.status();
  std::vector<std::string> names;
  for (const model::LoadedScenario& pair : *pairs) names.push_back(pair.name);
  EXPECT_EQ(names, (std::vector<std::string>{"b1", "a+b1", "a+b3"}));
  EXPECT_TRUE(absl::StrContains(ScenariosNamed({"a+b2"}).status().message(), "two of migrations"));
  EXPECT_TRUE(absl::StrContains(ScenariosNamed({"a+c"}).status().message(), "\"c\""));
}

TEST(GateTest, RefusesWhatItDoesNotUnderstand) {
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Gate({"--scenario", "nope"}); }), "nope"));
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Gate({"--exchange", "mark"});
                                }),
                                "mark,create"));
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Gate({"--exchange", "mark,mark"});
                                }),
                                "steps"));
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Gate({"--faults-max", "-1"});
                                }),
                                "whole number"));
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Gate({"--colour"}); }), "unknown option"));
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Gate({"--json"}); }), "a value"));
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Gate({"surplus"}); }), "surplus"));
}

TEST(GateTest, TakesNoNumberOfFaultsBesideQuick) {
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Gate({"--quick", "--faults-max", "3"});
                                }),
                                "--quick"));
}

// The gate's report less what only a journal can say.
std::string WithoutReached(const std::string& printed) {
  std::string kept;
  for (const absl::string_view line : absl::StrSplit(printed, '\n')) {
    if (!absl::StartsWith(line, "reached: ")) absl::StrAppend(&kept, line, "\n");
  }
  return kept;
}

TEST(GateTest, PrintsTheSameBytesWithTheJournalOff) {
  const auto run = [](bool journal) {
    std::vector<std::string> words = {"--scenario", "schema-always", "--quiet", "--faults-max",
                                      "1"};
    if (!journal) words.push_back("--no-journal");
    return Printed([&] { EXPECT_EQ(Gate(words), kAllReadable); });
  };
  const std::string heard = run(true);
  EXPECT_TRUE(absl::StrContains(heard, "\nreached: ")) << heard;
  const std::string silent = run(false);
  EXPECT_EQ(WithoutReached(heard), WithoutReached(silent));
}

TEST(GateTest, AQuickOneLooksAtOneFaultAndSaysSo) {
  const std::string printed = Printed([] {
    EXPECT_EQ(Gate({"--scenario", "migration-always", "--quiet", "--quick"}), kAllReadable);
  });
  EXPECT_TRUE(absl::StrContains(printed, "up to 1 fault")) << printed;
  EXPECT_TRUE(absl::StrContains(printed, "\nquick: ")) << printed;
}

TEST(GateTest, PairsAreDrawnByTheirSeedAndALimitIsNoReasonToFail) {
  const auto printed_of = [](const std::string& seed) {
    return Printed([&] {
      EXPECT_EQ(
          Gate({"schema-*", "--crossed", "2", "--seed", seed, "--states-max", "20", "--quiet"}),
          kAllReadable);
    });
  };
  const std::string printed = printed_of("1");
  EXPECT_TRUE(absl::StrContains(printed, "+schema-")) << printed;
  EXPECT_TRUE(absl::StrContains(printed, "\n2 scenarios: ")) << printed;
  EXPECT_EQ(printed_of("1"), printed);
  EXPECT_NE(printed_of("2"), printed);
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Gate({"--seed", "3"});
                                }),
                                "which pairs --crossed N"));
}

TEST(GateTest, AClosedOneAsksForAnyNumberOfFaultsAndNamesWhatHasNoEnd) {
  const std::string closed = Printed([] {
    EXPECT_EQ(Gate({"--scenario", "migration-always", "--quiet", "--closed"}), kAllReadable);
  });
  EXPECT_TRUE(absl::StrContains(closed, "\nclosed: 1 of 1 hold for any number of faults\n"))
      << closed;
  const std::string cut = Printed([] {
    EXPECT_EQ(Gate({"--scenario", "migration-always", "--quiet", "--closed", "--states-max", "50"}),
              kAllReadable);
  });
  EXPECT_TRUE(absl::StrContains(cut, "  migration-always does not close at 50 states: ")) << cut;
}

TEST(CoverageTest, ListsWritesAndRulesOfTheScenariosAskedFor) {
  const std::string file = Temporary("coverage.json");
  const std::string printed = Printed([&] {
    EXPECT_EQ(Coverage({"--scenario", "schema-always", "--quiet", "--json", file}), kAllReadable);
  });
  for (const char* text :
       {"apply-succeeded", "look-up-the-job", "mark-the-dispatch", "exempt: ", "\nreached: "}) {
    EXPECT_TRUE(absl::StrContains(printed, text)) << text;
  }
  EXPECT_TRUE(absl::StrContains(*ReadFile(file), "\"stops_before\""));
}

TEST(CoverageTest, TheExemptionsOfTheTreeCanBeRead) {
  const auto exemptions = ReadExemptions();
  ASSERT_TRUE(exemptions.ok()) << exemptions.status();
  EXPECT_GT(exemptions->count({"record-before-acting", "schema"}), 0u);
}

TEST(CoverageTest, RefusesWhatItDoesNotUnderstand) {
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Coverage({"--write"}); }), "unknown option"));
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Coverage({"surplus"}); }), "surplus"));
}

TEST(JobsTest, AreFrom1To64WhicheverEndIsMissed) {
  for (const auto& command : {Gate, Coverage}) {
    for (const char* jobs : {"0", "65", "5000"}) {
      EXPECT_EQ(Refusal([&] {
                  return command({"--jobs", jobs});
                }),
                absl::StrCat("stopgap: expected --jobs to be a whole number from 1 to 64, got ",
                             jobs, "\n"));
    }
  }
}

TEST(SafetyStateTest, PrintsTheTableThatIsCheckedIn) {
  const std::string printed = Printed([] {
    EXPECT_EQ(SafetyState({"--scenario", "migration-always", "--quiet"}), kAllReadable);
  });
  EXPECT_EQ(DriftFrom("gate/safety-state.md", printed, "safety-state"), "");
}

TEST(GuaranteesTest, NamesTheScenariosThatProveAPromise) {
  const std::string printed = Printed([] {
    EXPECT_EQ(ShowGuarantees({"--scenario", "migration-always", "--quiet"}), kAllReadable);
  });
  EXPECT_TRUE(absl::StrContains(printed, "one-job-per-claim in every scenario of the family"))
      << printed;
}

TEST(ObservingTest, WhatAGateFoundIsReadInsteadOfExploringAgain) {
  const std::string file = Temporary("found.json");
  Printed([&] {
    EXPECT_EQ(Gate({"--scenario", "migration-always", "--quiet", "--json", file}), kAllReadable);
  });
  for (const auto& command : {Table, Coverage, SafetyState, ShowGuarantees}) {
    const std::string read = Printed([&] { EXPECT_EQ(command({"--from", file}), kAllReadable); });
    const std::string explored = Printed([&] {
      EXPECT_EQ(command({"--scenario", "migration-always", "--quiet"}), kAllReadable);
    });
    EXPECT_EQ(read, explored);
  }
  EXPECT_TRUE(absl::StrContains(Refusal([&] {
                                  return Table({"--from", file, "--write"});
                                }),
                                "a part"));
  EXPECT_TRUE(absl::StrContains(Refusal([&] {
                                  return Table({"--from", file, "--jobs", "1"});
                                }),
                                "--jobs"));
}

// What a gate wrote of schema-always with these options.
std::string FoundWith(const std::string& name, std::vector<std::string> options) {
  const std::string file = Temporary(name);
  options.insert(options.end(), {"--scenario", "schema-always", "--quiet", "--save",
                                 Temporary("found"), "--json", file});
  Printed([&] { Gate(options); });
  return file;
}

TEST(ObservingTest, TakesNoOtherDesignForTheCurrentOne) {
  const std::string file = FoundWith("exchanged.json", {"--exchange", "mark,create"});
  EXPECT_TRUE(absl::StrContains(Refusal([&] {
                                  return Coverage({"--from", file});
                                }),
                                "exchange mark,create"));
}

TEST(ObservingTest, SaysThatALimitCameFirst) {
  const std::string file = FoundWith("limited.json", {"--states-max", "5"});
  testing::internal::CaptureStderr();
  Printed([&] { EXPECT_EQ(Table({"--from", file}), kLimitReached); });
  EXPECT_TRUE(absl::StrContains(testing::internal::GetCapturedStderr(), "a limit came first"));
}

TEST(ObservingTest, ReplacesNoFileThatItReads) {
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Coverage({"--from", "one.json", "--json", "one.json"});
                                }),
                                "replace"));
}

TEST(ObservingTest, RefusesAFileThatNoGateWrote) {
  const std::string file = Temporary("other.json");
  ASSERT_TRUE(WriteFile(file, "{\"scenarios\": 5}").ok());
  EXPECT_TRUE(absl::StrContains(Refusal([&] { return Table({"--from", file}); }), file));
  ASSERT_TRUE(WriteFile(file, "{\"scenarios\": [\x01").ok());
  EXPECT_TRUE(absl::StrContains(Refusal([&] { return Table({"--from", file}); }), "expected"));
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Table({"--from", testing::TempDir()});
                                }),
                                "a folder"));
  ASSERT_TRUE(WriteFile(file, "{}").ok());
  EXPECT_TRUE(absl::StrContains(Refusal([&] { return Table({"--from", file}); }), "no version"));
  ASSERT_TRUE(WriteFile(file, "{\"version\": 99, \"new\": true}").ok());
  EXPECT_TRUE(absl::StrContains(Refusal([&] {
                                  return Table({"--from", file});
                                }),
                                "it is a report of version 99, and this build reads version"));
}

TEST(TableTest, AWholeTableCannotBeWrittenFromAPart) {
  for (const auto& command : {Table, SafetyState}) {
    const std::string said = Refusal([&] {
      return command({"--write", "--scenario", "schema-always"});
    });
    EXPECT_TRUE(absl::StrContains(said, "whole")) << said;
  }
}

TEST(GateTest, AsksForThePlaceOfItsReportBeforeItExplores) {
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Gate({"--json", "-"}); }), "expected a file"));
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Gate({"--json", "no/such/folder/report.json"});
                                }),
                                "there is no folder no/such/folder"));
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return Gate({"--json", testing::TempDir()});
                                }),
                                "is a folder"));
}

TEST(GateTest, AsksForThePlaceOfItsSchedulesBeforeItExplores) {
  std::string said;
  const std::string printed = Printed([&] {
    said = Refusal([] { return Gate({"--save", "/dev/null/some/schedules"}); });
  });
  EXPECT_EQ(said, "stopgap: /dev/null/some/schedules: cannot be written, /dev/null is no folder\n");
  EXPECT_EQ(printed, "");
}

TEST(FilesTest, AFolderThatIsNotThereYetIsMadeInTheNearestThatIs) {
  const std::string folder = Temporary("new/and/deep");
  EXPECT_TRUE(MayWriteInto(folder).ok());
  EXPECT_TRUE(MayWriteInto("schedules").ok());
  EXPECT_TRUE(WriteFile(absl::StrCat(folder, "/file"), "bytes").ok());
  EXPECT_TRUE(MayWriteInto(folder).ok());
  EXPECT_FALSE(MayWriteInto(absl::StrCat(folder, "/file")).ok());
}

// /dev/stdout is a link to what the process holds open, which is a file when a shell redirects it.
// Tried on a link like it: the machine's own is nothing to lose.
TEST(FilesTest, AreWrittenThroughALinkToWhatIsHeldOpen) {
  const std::string folder = absl::StrCat(testing::TempDir(), "/held-open");
  const std::string file = absl::StrCat(folder, "/said");
  const std::string link = absl::StrCat(folder, "/stdout");
  ASSERT_TRUE(WriteFile(file, "before ").ok());
  const int held = open(file.c_str(), O_WRONLY | O_APPEND);
  std::filesystem::create_symlink(absl::StrCat("/proc/self/fd/", held), link);

  EXPECT_TRUE(WriteFile(link, "after").ok());

  EXPECT_TRUE(std::filesystem::is_symlink(link));
  EXPECT_EQ(ReadFile(file).value(), "before after");
  close(held);
  std::filesystem::remove_all(folder);
}

// The working directory and the tree as a reader of a clone has them who may write nothing there:
// a file is where the folder of schedules would be made.
class WithoutAPlaceForSchedules {
 public:
  WithoutAPlaceForSchedules() : before_(std::filesystem::current_path()) {
    const std::string folder = Temporary("read-only");
    EXPECT_TRUE(WriteFile(absl::StrCat(folder, "/schedules"), "").ok());
    setenv("STOPGAP_ROOT", before_.c_str(), 1);
    std::filesystem::current_path(folder);
  }
  ~WithoutAPlaceForSchedules() {
    std::filesystem::current_path(before_);
    unsetenv("STOPGAP_ROOT");
  }

 private:
  const std::filesystem::path before_;
};

TEST(GateTest, RunsWhereNoScheduleCanBeSavedAndNamesNone) {
  const WithoutAPlaceForSchedules here;
  testing::internal::CaptureStderr();
  const std::string printed = Printed([] {
    EXPECT_EQ(Gate({"--scenario", "schema-always", "--exchange", "mark,create", "--faults-max", "1",
                    "--quiet"}),
              kUnreadableWindow);
  });
  const std::string said = testing::internal::GetCapturedStderr();
  EXPECT_TRUE(absl::StartsWith(said, "stopgap: schedules: cannot be written, ")) << said;
  EXPECT_TRUE(absl::StrContains(printed, "its schedule could not be saved")) << printed;
  EXPECT_TRUE(absl::StrContains(printed, "\nstopgap schedule 1\n")) << "it is not lost";
  EXPECT_FALSE(absl::StrContains(printed, "stopgap replay"));
}

TEST(GateTest, PrintsTheSameBytesTwice) {
  const auto run = [] { Gate({"--scenario", "migration-always", "--quiet", "--faults-max", "2"}); };
  const std::string first = Printed(run);
  EXPECT_TRUE(absl::StrContains(first, "migration-always"));
  EXPECT_EQ(first, Printed(run));
}

TEST(ReplayTest, ShowsTheSavedViolationAgain) {
  const std::string file = SavedSchedule();
  const auto run = [&] { EXPECT_EQ(Replay({file}), kUnreadableWindow); };
  const std::string first = Printed(run);
  EXPECT_TRUE(absl::StrContains(first, "(withdrawal-is-narrow)")) << first;
  EXPECT_EQ(first, Printed(run));
}

TEST(ReplayTest, ShowsAllAboutOneStep) {
  const std::string file = SavedSchedule();
  const std::string shown = Printed([&] { Replay({file, "--step", "1"}); });
  for (const char* heading :
       {"\nwhat it changed\n", "\nwhat is stored now\n", "\nwhat is true, and nobody can read\n",
        "\nwhat a process does that starts now\n"}) {
    EXPECT_TRUE(absl::StrContains(shown, heading)) << heading << shown;
  }
  EXPECT_FALSE(absl::StrContains(shown, "\nobjects\n"));
  EXPECT_TRUE(absl::StrContains(Printed([&] {
                                  Replay({file, "--step", "1", "--objects"});
                                }),
                                "\nobjects\n"));
  EXPECT_TRUE(absl::StrContains(Refusal([&] {
                                  return Replay({file, "--step", "99999"});
                                }),
                                "--step"));
}

TEST(WitnessTest, ShowsTheShortestWayAndSavesItForReplay) {
  const std::string folder = Temporary("witnessed");
  const std::string shown = Printed([&] {
    EXPECT_EQ(ShowWitness({"schema-always", "outcome OutcomeUnknown", "--save", folder}),
              kAllReadable);
  });
  EXPECT_TRUE(absl::StrContains(shown, "FAULT ")) << shown;
  const std::string file = absl::StrCat(folder, "/schema-always-outcome-OutcomeUnknown.schedule");
  ASSERT_TRUE(absl::StrContains(shown, absl::StrCat("replay ", file))) << shown;
  const std::string replayed = Printed([&] { EXPECT_EQ(Replay({file}), kAllReadable); });
  const std::string timeline = replayed.substr(0, replayed.find("\nholds now"));
  EXPECT_EQ(shown.substr(0, timeline.size()), timeline);
}

TEST(WitnessTest, SeveralGoalsAreReachedInOneRun) {
  const std::string folder = Temporary("witnessed-together");
  const std::string shown = Printed([&] {
    EXPECT_EQ(ShowWitness(
                  {"migration-node-gone-unattended", "step node", "act delete", "--save", folder}),
              kAllReadable);
  });
  const size_t lost = shown.find("lose the node"), deleted = shown.find("delete migration/a");
  EXPECT_NE(lost, std::string::npos) << shown;
  EXPECT_TRUE(deleted != std::string::npos && deleted > lost) << shown;
  const std::string never = Printed([&] {
    EXPECT_EQ(ShowWitness({"migration-always", "step clock", "act suspend", "--save", folder}),
              kUnreadableWindow);
  });
  EXPECT_TRUE(absl::StrContains(never, "\"act suspend\" is never reached after \"step clock\""))
      << never;
}

TEST(WitnessTest, SaysWhatIsNeverReached) {
  const std::string shown = Printed([] {
    EXPECT_EQ(ShowWitness({"schema-always", "act suspend", "--faults-max", "1"}),
              kUnreadableWindow);
  });
  EXPECT_TRUE(absl::StrContains(shown, "never reached")) << shown;
}

TEST(WitnessTest, RefusesWhatIsNoGoalOfTheScenario) {
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return ShowWitness({"schema-always", "outcome Partial"});
                                }),
                                "outcome"));
  EXPECT_TRUE(absl::StrContains(Refusal([] {
                                  return ShowWitness({"schema-*", "step kill"});
                                }),
                                "one scenario"));
  EXPECT_TRUE(absl::StrContains(Refusal([] { return ShowWitness({"schema-always"}); }), "goal"));
  EXPECT_TRUE(absl::StrContains(
      Refusal([] {
        return ShowWitness({"schema-always", "step kill", "--save", "/dev/null/x"});
      }),
      "/dev/null"));
}

// A file of schedules' bytes, which a refusal leaves as it is.
class BadSchedule {
 public:
  BadSchedule(const std::string& name, std::string bytes)
      : file_(Temporary(name)), bytes_(std::move(bytes)) {
    EXPECT_TRUE(WriteFile(file_, bytes_).ok());
  }

  // Holds what is said to one line that begins with the file and this line of it, and says this.
  void IsRefused(size_t line, absl::string_view expected) const {
    std::string said;
    Printed([&] { said = Refusal([&] { return Replay({file_}); }); });
    const std::string where = absl::StrCat("stopgap: ", file_, ":", line, ": ");
    EXPECT_TRUE(absl::StartsWith(said, where)) << said;
    EXPECT_TRUE(absl::StrContains(said, expected)) << said;
    EXPECT_EQ(*ReadFile(file_), bytes_) << "nothing is overwritten";
  }

 private:
  const std::string file_;
  const std::string bytes_;
};

// A text as lines that can be changed one by one.
class Lines {
 public:
  explicit Lines(const std::string& text) : lines_(absl::StrSplit(text, '\n')) {}

  // The number of the first line that begins so, from 1.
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
  // The lines before this one, and then something else.
  std::string UpTo(size_t line, const std::string& text) const {
    const std::vector<std::string> kept(lines_.begin(), lines_.begin() + line - 1);
    return absl::StrCat(absl::StrJoin(kept, "\n"), "\n", text);
  }
  const std::string& At(size_t line) const { return lines_[line - 1]; }

 private:
  std::vector<std::string> lines_;
};

TEST(ReplayTest, NamesFileAndLineOfWhatIsNoSchedule) {
  const std::string good = *ReadFile(SavedSchedule());
  BadSchedule("binary.schedule", std::string("\0\1\xff\n", 4)).IsRefused(1, "expected printable");
  BadSchedule("huge.schedule", std::string(2 << 20, '#')).IsRefused(1, "expected at most");
  const std::string half = good.substr(0, good.size() / 2);
  BadSchedule("truncated.schedule", half)
      .IsRefused(1 + std::count(half.begin(), half.end(), '\n'), "cut short");
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Replay({"no/such/file"}); }),
                                "no/such/file: expected a schedule, and there is no such file"));
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Replay({testing::TempDir()}); }),
                                "expected a schedule, and this is a folder"));
  EXPECT_TRUE(absl::StrContains(Refusal([] { return Replay({"/dev/null"}); }),
                                "expected a schedule, and this file is empty"));
  Refusal([] { return Replay({}); });
}

TEST(ReplayTest, NamesTheLineOfWhatThisSystemDoesNotHave) {
  const Lines good(*ReadFile(SavedSchedule()));
  const size_t design = good.Of("design ");
  BadSchedule("design.schedule", good.With(design, "design exchange mark,dance"))
      .IsRefused(design, "expected two different steps");
  BadSchedule("no-design.schedule", good.With(design, "design newest"))
      .IsRefused(design, "expected design \"current\"");
  BadSchedule("option.schedule", good.With(design, good.At(design) + "\noption speed=fast"))
      .IsRefused(design + 1, "expected option exact=true");
  const size_t scenario = good.Of("scenario ");
  std::string nobody = good.At(scenario);
  nobody.replace(nobody.find("schema-always"), 13, "schema-nobody");
  BadSchedule("scenario.schedule", good.With(scenario, nobody))
      .IsRefused(scenario, "expected a scenario");
  const size_t violates = good.Of("violates ");
  for (const char* what :
       {"withdrawal-is-wide: nothing", "nonsense", "withdrawal-is-narrow and more"}) {
    BadSchedule("violates.schedule", good.With(violates, absl::StrCat("violates ", what)))
        .IsRefused(violates, "expected a property");
  }
  const size_t initial = good.Of("initial ");
  BadSchedule("initial.schedule", good.With(initial, "initial 7"))
      .IsRefused(initial, "expected initial from 0 to 0, got 7");
}

// What `replay` prints last of this schedule, and how it ends.
std::pair<std::string, int> Said(const std::string& name, const std::string& schedule) {
  const std::string file = Temporary(name);
  EXPECT_TRUE(WriteFile(file, schedule).ok());
  int code = -1;
  testing::internal::CaptureStderr();
  const std::string printed = Printed([&] { code = Replay({file}); });
  testing::internal::GetCapturedStderr();
  const size_t last = printed.rfind("\n\n");
  return {last == std::string::npos ? printed : printed.substr(last + 2), code};
}

TEST(ReplayTest, SaysFromWhereOnARunCannotBeCompared) {
  const Lines good(*ReadFile(SavedSchedule()));
  const size_t first = good.Of("0 | ");
  for (const auto& [step, why] : std::vector<std::pair<std::string, std::string>>{
           {"0 | pass schema/zz of manager", "step \"pass schema/zz of manager\" is not on offer"},
           {"0 | pass schema/a of manager | !99 stop", "the step has no cut 99"},
           {"0 | pass schema/a of manager | @99 a=1/2 (b)", "choice point 99"}}) {
    const auto [said, code] = Said("other-way.schedule", good.With(first, step));
    EXPECT_EQ(code, kCannotCompare) << said;
    EXPECT_TRUE(absl::StartsWith(said, "cannot be compared from step 0 on (")) << said;
    EXPECT_TRUE(absl::StrContains(said, absl::StrCat(":", first, "): "))) << said;
    EXPECT_TRUE(absl::StrContains(said, why)) << said;
  }
}

TEST(ReplayTest, SaysThatWhatWasBrokenHoldsNow) {
  const Lines good(*ReadFile(SavedSchedule()));
  // The run of the current design comes to the last step, which does otherwise there.
  const auto [said, code] =
      Said("mended.schedule", good.With(good.Of("design "), "design current"));
  EXPECT_EQ(code, kAllReadable) << said;
  EXPECT_TRUE(absl::StartsWith(said, "holds now: withdrawal-is-narrow")) << said;
  const auto [shorter, ends] = Said("short.schedule", good.UpTo(good.Of("1 | "), "end 1\n"));
  EXPECT_EQ(ends, kAllReadable) << shorter;
}

TEST(ReplayTest, SaysThatSomethingElseBreaksNow) {
  const Lines good(*ReadFile(SavedSchedule()));
  const auto [said, code] =
      Said("other.schedule",
           good.With(good.Of("violates "), "violates release-only-when-owed: not what it shows"));
  EXPECT_EQ(code, kUnreadableWindow) << said;
  EXPECT_TRUE(absl::StartsWith(said, "broken: ")) << said;
}

TEST(RunFolderTest, EachRunHasItsOwnAndLatestLeadsToTheNewest) {
  const std::string folder = Temporary("runs");
  RunFolder first(folder), second(folder);
  EXPECT_EQ(first.Save("1.schedule", "one"), folder + "/1/1.schedule");
  EXPECT_EQ(second.Save("1.schedule", "two"), folder + "/2/1.schedule");
  EXPECT_EQ(*ReadFile(folder + "/latest/1.schedule"), "two");
  EXPECT_EQ(*ReadFile(folder + "/1/1.schedule"), "one");
  testing::internal::CaptureStderr();
  RunFolder nowhere("/dev/null/runs");
  EXPECT_EQ(nowhere.Save("1.schedule", "one"), "");
  EXPECT_TRUE(absl::StrContains(testing::internal::GetCapturedStderr(), "/dev/null/runs"));
}

TEST(ReplayTest, SaysInWhatAStateDiffers) {
  const Lines good(*ReadFile(SavedSchedule()));
  const size_t first = good.Of("0 | ");
  std::string line = good.At(first);
  const size_t key = line.find("-> ") + 3;
  line[key] = line[key] == '0' ? '1' : '0';
  const size_t memory = line.find("memory:") + 7;
  line[memory] = line[memory] == '0' ? '1' : '0';
  const std::string file = Temporary("key.schedule");
  ASSERT_TRUE(WriteFile(file, good.With(first, line)).ok());
  testing::internal::CaptureStderr();
  Printed([&] { EXPECT_EQ(Replay({file}), kUnreadableWindow); });
  EXPECT_EQ(testing::internal::GetCapturedStderr(),
            absl::StrCat("stopgap: ", file, ":", first,
                         ": entry 0 leads to another state than it was recorded with: another "
                         "memory\n"));
}

TEST(ExploringTest, SaysHowFarItIs) {
  model::Statistics statistics;
  statistics.states = 20'000;
  statistics.waiting = 153;
  statistics.states_by_faults = {500, 6'000, 13'500};
  EXPECT_EQ(Progress("schema-x", {.number = 41, .count = 174}, statistics),
            "schema-x (41 of 174): 20000 states, 153 waiting, 2 faults");
}

TEST(WorkersTest, AnswersArriveInOrderAndACrashIsOneAnswerMissing) {
  const std::vector<Task> tasks = {[] { return std::string("a"); },
                                   []() -> std::string { _exit(7); },
                                   [] { return std::string(1 << 20, 'c'); }};
  std::vector<size_t> sizes;
  RunTasks(tasks, 2, [&](size_t index, const std::optional<std::string>& response) {
    EXPECT_EQ(index, sizes.size());
    sizes.push_back(response ? response->size() : 99);
  });
  EXPECT_EQ(sizes, (std::vector<size_t>{1, 99, 1 << 20}));
}

TEST(FilesTest, AReportNeverReplacesAnotherKindOfFile) {
  const std::string folder = ::testing::TempDir();
  const std::string file = absl::StrCat(folder, "/a-report");
  ASSERT_TRUE(WriteFile(file, "family: SCHEMA\n").ok());
  EXPECT_EQ(MayWriteReport(file).message(),
            absl::StrCat(file, ": is no report, and would be replaced"));
  for (const char* bytes : {"", "{}"}) {
    ASSERT_TRUE(WriteFile(file, bytes).ok());
    EXPECT_TRUE(MayWriteReport(file).ok()) << bytes;
  }
  EXPECT_TRUE(AreOneFile(file, absl::StrCat(folder, "/./a-report")));
  EXPECT_FALSE(AreOneFile(file, folder));
}

TEST(TreeTest, WhatCannotBeReadCountsAsWritten) {
  const OtherTree tree("looped");
  tree.Add("one", "about: \"something\"");
  const std::string folder = absl::StrCat(Root(), "/scenarios");
  const auto later = std::filesystem::last_write_time(absl::StrCat(folder, "/one.textproto")) +
                     std::chrono::seconds(10);
  EXPECT_FALSE(IsNewerThan(Root(), {"scenarios", "no such folder"}, later));
  std::filesystem::create_symlink("loop", absl::StrCat(folder, "/loop"));
  EXPECT_TRUE(IsNewerThan(Root(), {"scenarios"}, later));
}

TEST(TestRecordTest, HoldsUntilAFileOfTheTreeIsWritten) {
  const OtherTree tree("tested");
  tree.Add("one", "about: \"something\"");
  const std::string record = absl::StrCat(Root(), "/.stopgap/tests");
  EXPECT_EQ(TestRecord::Of(Root()).OutcomeOf("A.b"), reports::TestOutcome::kNotRun);

  ASSERT_TRUE(WriteFile(record, "passed A.b\nfailed A.c\n").ok());
  const auto later = [&](const std::string& file) {
    std::filesystem::last_write_time(
        file, std::filesystem::last_write_time(file) + std::chrono::seconds(10));
  };
  later(record);
  const TestRecord tests = TestRecord::Of(Root());
  EXPECT_EQ(tests.OutcomeOf("A.b"), reports::TestOutcome::kPassed);
  EXPECT_EQ(tests.OutcomeOf("A.c"), reports::TestOutcome::kFailed);
  EXPECT_EQ(tests.OutcomeOf("A.d"), reports::TestOutcome::kNotRun);

  const std::string scenario = absl::StrCat(Root(), "/scenarios/one.textproto");
  later(scenario);
  later(scenario);
  EXPECT_EQ(TestRecord::Of(Root()).OutcomeOf("A.b"), reports::TestOutcome::kNotRun);
}

}  // namespace
}  // namespace cli
