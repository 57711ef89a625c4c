// Compares the simulated executor with the states that the real Ptah was seen to leave.

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/files.h"
#include "gtest/gtest.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

// Each is "MODE COMMITTED ROW", such as "file 0 dirty".
using FileStates = std::set<std::string>;

// With `outcomes`, each state is followed by an outcome that Ptah has reported for it.
FileStates RecordedStates(bool outcomes = false) {
  enum Column { kServer, kMode, kCommitted, kRow, kKill, kLose, kReported, kException };
  FileStates states;
  const std::string table = base::ReadFile("sim/ptah/interrupted_files.tsv").value();
  for (const absl::string_view line : absl::StrSplit(table, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> columns = absl::StrSplit(line, '\t');
    if (line[0] == '#' || columns.size() > kException) continue;
    const std::string state =
        absl::StrCat(columns[kMode], " ", columns[kCommitted], " ", columns[kRow]);
    for (const absl::string_view outcome : absl::StrSplit(columns[kReported], ','))
      states.insert(outcomes ? absl::StrCat(state, " ", outcome) : state);
  }
  return states;
}

std::string StateOfTheFile(const World& world) {
  const Database::File& file = world.truth.databases[0]->files[0];
  const char* row = file.dirty ? "dirty" : file.recorded ? "applied" : "none";
  return absl::StrCat(file.transactional ? "file " : "none ", file.committed, " ", row);
}

// Adds the state in which each way to end the executor and its last statement leaves the file.
void AddSimulatedStates(const Actors& actors, const World& world, FileStates& states) {
  bool is_over = true;
  for (const WorldStep& step : actors.Offer(world)) {
    if (step.kind() != StepKind::kRun && step.kind() != StepKind::kKillPod) continue;
    World next = world;
    actors.Take(next, step);
    AddSimulatedStates(actors, next, states);
    is_over = false;
  }
  if (is_over) states.insert(StateOfTheFile(world));
}

TEST(InterruptedFilesTest, TheSimulatorReachesExactlyTheRecordedStates) {
  FileStates simulated;
  for (const bool transactional : {true, false}) {
    ActorWorld at({.kills = true, .slow_runs = false, .lost_commits = true});
    at.UseMigration({{.statements = 2, .transactional = transactional}});
    at.AddJob();
    at.Take(StepKind::kStartPod);
    AddSimulatedStates(at.actors, at.world, simulated);
  }
  EXPECT_EQ(simulated, RecordedStates());
}

TEST(InterruptedFilesTest, WithoutTheAssumptionALostResponseIsReportedAsPtahDoes) {
  const FileStates recorded = RecordedStates(/*outcomes=*/true);
  for (const bool transactional : {true, false}) {
    for (int32_t request = 1; request <= 4; ++request) {
      ActorWorld at({.lost_commits = true});
      at.world.truth.assumptions.Drop(Assumption::kLostCommitIsReported);
      at.UseMigration({{.statements = 2, .transactional = transactional}});
      at.AddJob();
      at.Take(StepKind::kStartPod);
      at.Take(RunStep{RunStep::kLoseCommit, request});
      const std::string result =
          absl::StrCat(StateOfTheFile(at.world), " ", at.Frame().value().migration_run().outcome());
      EXPECT_TRUE(recorded.contains(result)) << result;
    }
  }
}

}  // namespace
}  // namespace sim
