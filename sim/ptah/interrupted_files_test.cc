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

FileStates RecordedStates() {
  enum Column { kServer, kMode, kCommitted, kRow, kKill, kLose, kException };
  FileStates states;
  const std::string table = base::ReadFile("sim/ptah/interrupted_files.tsv").value();
  for (const absl::string_view line : absl::StrSplit(table, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> columns = absl::StrSplit(line, '\t');
    if (line[0] == '#' || columns.size() > kException) continue;
    for (const absl::string_view committed : absl::StrSplit(columns[kCommitted], ','))
      states.insert(absl::StrCat(columns[kMode], " ", committed, " ", columns[kRow]));
  }
  return states;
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
  if (!is_over) return;
  const Database::File& file = world.truth.databases[0]->files[0];
  const char* row = file.dirty ? "dirty" : file.recorded ? "applied" : "none";
  states.insert(absl::StrCat(file.transactional ? "file " : "none ", file.committed, " ", row));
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

}  // namespace
}  // namespace sim
