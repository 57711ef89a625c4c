// Tests of `stopgap table`. Exploring takes most of its time, so all tests share one exploration.

#include "gate/table.h"

#include <gmock/gmock.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/files.h"
#include "gate/documents.h"
#include "gate/replay.h"
#include "gate/table_examples.h"
#include "gate/workers.h"
#include "model/scenarios/scenario.h"
#include "model/table/cells.h"

namespace gate {
namespace {

using model::WriteTable;
using testing::ContainsRegex;
using testing::ElementsAre;
using testing::HasSubstr;

model::TableRequest PlainRequest() { return {.scenario_directory = "scenarios"}; }

// Returns the graphs of `table --all`, which include those of the plain table.
const model::TableGraphs& SharedGraphs() {
  static const model::TableGraphs graphs = [] {
    model::TableRequest request = PlainRequest();
    request.all = true;
    return ExploreInWorkers(request, model::ScenariosOfTable(request), DefaultWorkers()).value();
  }();
  return graphs;
}

// Returns the standard output of `command`, which must return `exit_code`.
std::string OutputOf(int exit_code, const std::function<absl::StatusOr<int>()>& command) {
  testing::internal::CaptureStdout();
  const absl::StatusOr<int> result = command();
  const std::string output = testing::internal::GetCapturedStdout();
  EXPECT_EQ(result.value_or(-1), exit_code) << result.status() << "\n" << output;
  return output;
}

std::string LastCellOf(const WriteTable::Row& row) {
  std::vector<std::string> sentences;
  for (const WriteTable::Sentence& sentence : row.if_stopped())
    sentences.push_back(sentence.text());
  return absl::StrJoin(sentences, " ");
}

TEST(TableTest, CheckNamesOnlyTheRowsThatWereEdited) {
  const std::string checkout = base::Root();
  const std::string copy = testing::TempDir() + "/edited";
  const std::string edited = absl::StrReplaceAll(SourceOf("docs/gate/durable-writes.md"),
                                                 {{"waits for a late create", "waits"}});
  std::filesystem::remove_all(copy);
  ASSERT_TRUE(base::WriteFile(copy + "/docs/gate/durable-writes.md", edited).ok());
  std::filesystem::create_symlink(std::filesystem::absolute("scenarios"), copy + "/scenarios");

  TableOptions options;
  options.check = true;
  setenv("STOPGAP_ROOT", copy.c_str(), 1);
  const std::string output =
      OutputOf(base::kExitStale, [&] { return ShowTable(options, SharedGraphs()); });
  setenv("STOPGAP_ROOT", checkout.c_str(), 1);

  const std::vector<std::string> lines = absl::StrSplit(output, '\n', absl::SkipEmpty());
  EXPECT_THAT(lines, ElementsAre(HasSubstr("durable-writes.md is out of date"),
                                 HasSubstr("now: | `dispatchStarted`"),
                                 HasSubstr("now: | The Job's create |")))
      << "if the change is intended, run ./stopgap table --write";
}

// Returns the table of `table --format json`, which has examples.
const WriteTable& SharedTable() {
  static const WriteTable table = [] {
    TableOptions options;
    options.format = "json";
    const std::string json = OutputOf(0, [&] { return ShowTable(options, SharedGraphs()); });
    WriteTable parsed;
    EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(json, &parsed).ok()) << json;
    return parsed;
  }();
  return table;
}

WriteTable::Row SharedRow(const std::string& id) {
  for (const WriteTable::Row& row : SharedTable().sections(0).rows()) {
    if (row.id() == id) return row;
  }
  ADD_FAILURE() << "the table has no row " << id;
  return {};
}

TEST(TableTest, EveryRowHasExamplesThatStopAndRecover) {
  const WriteTable& table = SharedTable();
  const std::string page =
      absl::StrReplaceAll(SourceOf("docs/gate/durable-writes.md"), {{"<br>", " "}});
  std::vector<std::string> ids;
  for (const WriteTable::Row& row : table.sections(0).rows()) {
    SCOPED_TRACE(row.id());
    ids.push_back(row.id());
    std::vector<std::string> timelines;
    for (const WriteTable::Sentence& sentence : row.if_stopped()) {
      EXPECT_THAT(page, HasSubstr(sentence.has_exception() ? sentence.exception().recovery()
                                                           : sentence.text()));
      for (const WriteTable::Example& example : sentence.examples())
        timelines.push_back(example.timeline());
    }
    EXPECT_THAT(timelines, testing::Not(testing::IsEmpty()));
    EXPECT_THAT(timelines, testing::Each(ContainsRegex("the manager crashes.*manager")));
  }
  EXPECT_THAT(
      ids, ElementsAre("finalizer", "claim", "lease", "epoch", "projection", "snapshot", "approval",
                       "mark", "create", "uid", "ttl", "schema-outcome", "migration-outcome",
                       "release", "lease-release", "retirement", "late-retirement"));
}

TEST(TableTest, EveryExampleStopsBetweenTheFirstTwoColumnsOfItsRow) {
  for (WriteTable::Row row : SharedTable().sections(0).rows()) {
    EXPECT_THAT(row.next_writes(), testing::Not(testing::IsEmpty())) << row.id();
    EXPECT_THAT(ReplayExamples(row).value(), testing::IsEmpty());
  }
}

TEST(TableTest, ASentenceAboutAStopOnEitherSideOfTheWindowIsAProblem) {
  for (const char* other : {"approval", "create"}) {
    WriteTable::Row mark = SharedRow("mark");
    const WriteTable::Sentence usual = SharedRow(other).if_stopped(1);
    *mark.add_if_stopped() = usual;
    EXPECT_THAT(ReplayExamples(mark).value(),
                ElementsAre(absl::StrCat("row mark says \"", usual.text(),
                                         "\", but its example does not stop between dispatch-mark "
                                         "and job-created")));
  }
}

TEST(TableTest, TheCommandOfARowSavesSchedulesThatReplay) {
  EXPECT_THAT(SourceOf("docs/gate/durable-writes.md"), HasSubstr("`stopgap table --example ROW`"));
  TableOptions options;
  options.example = "mark";
  options.schedule_dir = testing::TempDir() + "/schedules";
  const std::string output = OutputOf(0, [&] { return ShowTable(options, SharedGraphs()); });

  std::vector<std::string> replays;
  const std::vector<std::string> lines = absl::StrSplit(output, '\n');
  for (const std::string& line : lines) {
    if (!line.starts_with("  replay  ")) continue;
    ReplayOptions replay;
    replay.file = line.substr(line.rfind(' ') + 1);
    replays.push_back(OutputOf(0, [&] { return RunReplay(replay); }));
  }
  EXPECT_THAT(replays, ElementsAre(ContainsRegex("crashes right after it marks.*55s.*unknown")));
}

TEST(TableTest, AScenarioOfAnotherLifecycleContradictsTheTable) {
  model::CheckOptions options;
  options.design.policy.waits_for_create = false;
  options.faults_max = 1;
  options.search_only = true;
  const model::LoadedScenario scenario = *model::LoadNamedScenario("scenarios", "schema-always");
  model::TableCheck check;
  ASSERT_TRUE(model::DeriveTable(PlainRequest(), SharedGraphs(), &check).ok());
  const auto problems = [&](const model::CheckOptions& of_scenario) {
    model::TableObservations observed;
    EXPECT_TRUE(model::CheckAndObserve(scenario, of_scenario, observed).ok());
    reports::GateReport report;
    report.set_table_check(check.SerializeAsString());
    report.add_scenarios()->set_table_observations(observed.SerializeAsString());
    CheckTable(report);
    return report.table_problems();
  };
  model::CheckOptions current = options;
  current.design = {};
  EXPECT_THAT(problems(current), testing::IsEmpty());
  EXPECT_THAT(problems(options),
              testing::Contains(HasSubstr("row mark says \"recovery waits for a late create")));
}

// After an upgrade during an Apply, the outcome is unknown only if the Job has not yet ended.
TEST(TableTest, AFilterThatHidesWritesOfItsTitleIsRefuted) {
  using namespace model::table;
  const std::vector<RowSpec> rows = ApplyRows(model::ConcessionsOf());
  RowSpec filtered = rows.back();
  filtered.matches = rows[rows.size() - 2].matches;
  filtered.stored = {Fact::kOutcomeUnknown};
  Recoveries graph(SharedGraphs().at("schema-component-moved"));
  model::TableObservations observed;
  observed.set_schema(true);
  *observed.add_rows() = ObserveRow(filtered, graph);
  EXPECT_THAT(
      CounterexamplesOf(filtered, StatementsOf(filtered, {.graphs = {&graph}}).value(), {observed}),
      testing::Contains(HasSubstr("says \"the outcome is unknown\"")));
}

TEST(TableTest, ACreateBeforeTheMarkMovesToTheEarlierRow) {
  model::TableRequest request = PlainRequest();
  request.options.design = *model::DesignWithExchange("mark,create");
  // The rows `approval` and `mark` come from these scenarios alone. The row `create` also has
  // others, whose order is the usual one.
  const std::set<std::string> scenarios = {"schema-always",      "schema-approved",
                                           "schema-edited",      "migration-always",
                                           "migration-approved", "migration-edited"};
  model::TableGraphs graphs = ExploreInWorkers(request, scenarios, DefaultWorkers()).value();
  graphs.insert(SharedGraphs().begin(), SharedGraphs().end());

  const WriteTable table = model::DeriveTable(request, graphs).value();
  std::map<std::string, WriteTable::Row> rows;
  for (const WriteTable::Row& row : table.sections(0).rows()) rows[row.id()] = row;
  EXPECT_THAT(rows.at("approval").next(), testing::StartsWith("The same pass creates the Job."));
  EXPECT_THAT(rows.at("create").next(), HasSubstr("sets `dispatchStarted`"));
  EXPECT_THAT(rows.at("mark").next() + LastCellOf(rows.at("mark")),
              testing::Not(HasSubstr("unknown")));
  EXPECT_THAT(table.violated(), testing::Contains("unmarked-apply-has-no-job"));
}

TEST(TableWorkersTest, ReturnTheErrorOfTheFirstScenario) {
  model::TableRequest request = PlainRequest();
  request.options.states_max = 10;
  const absl::Status status =
      ExploreInWorkers(request, {"schema-always", "unknown"}, DefaultWorkers()).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(status.ToString(), HasSubstr("gate schema-always"));
}

TEST(TableWorkersTest, ADeadWorkerIsAnError) {
  model::TableRequest request = PlainRequest();
  request.options.keep_going = [](const engine::Statistics&) -> bool { _exit(7); };
  EXPECT_EQ(ExploreInWorkers(request, {"schema-always"}, DefaultWorkers()).status(),
            absl::InternalError("schema-always: the table's worker process exited unexpectedly"));
}

TEST(TableWorkersTest, AnInterruptionIsReported) {
  reports::GateReport report;
  PrepareTableCheck(DefaultWorkers(), /*keep_going=*/[] { return false; }, report);
  EXPECT_EQ(report.ShortDebugString(), "interrupted: true");
}

}  // namespace
}  // namespace gate
