// Prints what this version of the controllers stores in simulated runs, for tests/releases/.
// tests/releases/stored_cluster.h describes the format.

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/workload.h"
#include "model/scenarios/setup.h"
#include "model/search/walk.h"
#include "model/search/workbench.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// The name and the scenario of each history.
constexpr std::pair<const char*, const char*> kHistories[] = {
    {"schema-succeeds", R"(family: SCHEMA person { what: "approve" })"},
    {"schema-fails", R"(family: SCHEMA policy: "Always" artifacts: FIRST_STATEMENT_FAILS)"},
    {"migration-succeeds",
     R"(family: MIGRATION files { version: 1 statements: 1 } person { what: "approve" })"},
    {"migration-fails", R"(family: MIGRATION policy: "Always" artifacts: FIRST_STATEMENT_FAILS
                           files { version: 1 statements: 1 transactional: true })"},
    {"migration-is-partial", R"(family: MIGRATION policy: "Always" artifacts: LAST_STATEMENT_FAILS
                                files { version: 1 statements: 2 })"},
};

struct Progress {
  std::string phase;
  api::ActiveOperation claim;
};

Progress ProgressOf(const sim::World& world) {
  if (const auto* schema = world.Get<api::PtahSchema>(kScenarioNamespace, kScenarioResource))
    return {schema->status().phase(), schema->status().active_operation()};
  const auto* migration = world.Get<api::PtahMigration>(kScenarioNamespace, kScenarioResource);
  return {migration->status().phase(), migration->status().active_operation()};
}

struct State {
  sim::World world;
  bool is_inside_a_pass = false;
};

// Returns the states of a run without faults, and those that a crash in it would leave.
std::vector<State> StatesOf(Workbench& bench) {
  OperatorSystem system = bench.system().ForWalks();
  WalkCounts counts;
  Walk run(system, bench.initial(), counts);
  run.RunQuietPhase();
  std::vector<State> states;
  Walk walk(system, bench.initial(), counts);
  for (const Move& move : run.moves()) {
    for (uint32_t point = 1;; ++point) {
      Walk crashed = walk;
      if (!crashed.Take({.step = move.step, .crash_point = point})) break;
      states.push_back({.world = crashed.state(), .is_inside_a_pass = true});
    }
    walk.Take(move);
    states.push_back({.world = walk.state()});
  }
  return states;
}

// Prints each line unless it is the last one that was printed for the same thing.
class ChangedLines {
 public:
  // Returns whether anything has changed.
  bool Print(const sim::World& world) {
    bool has_changed = false;
    for (const sim::Entry& entry : world.objects) {
      const api::Key& key = entry.object->key;
      has_changed |= Print(api::ShortName(key), absl::StrCat("object ", KindName(key.kind), " ",
                                                             api::ToJson(*entry.object->message)));
      const auto* log = world.logs.Get(api::MetaOf(*entry.object->message).uid());
      if (log != nullptr && log->text != nullptr)
        Print(key.name, absl::StrCat("log ", key.name, " ", absl::CEscape(*log->text)));
    }
    return has_changed;
  }

 private:
  bool Print(const std::string& thing, const std::string& line) {
    if (std::exchange(printed_[thing], line) == line) return false;
    std::cout << line << "\n";
    return true;
  }

  std::map<std::string, std::string> printed_;
};

// Prints each state of an Apply, and the others in which a Job has just ended or none is claimed.
void PrintStates(const std::vector<State>& states) {
  ChangedLines lines;
  std::string ended_job;
  for (auto state = states.begin(); state != states.end(); ++state) {
    const auto [phase, claim] = ProgressOf(state->world);
    const api::Job* job = state->world.Get<api::Job>(kScenarioNamespace, claim.job_name());
    std::string next = "-";
    if (job != nullptr && lifecycle::dispatch::EndOf(*job).terminal &&
        std::exchange(ended_job, claim.job_name()) != claim.job_name()) {
      const auto later = std::find_if(state, states.end() - 1, [&](const State& one) {
        return !one.is_inside_a_pass && ProgressOf(one.world).claim.job_name() != ended_job;
      });
      next = ProgressOf(later->world).phase;
    }
    const bool is_reading = !claim.type().empty() && claim.type() != api::operation::kApply;
    if (phase.empty() || (is_reading && next == "-") || !lines.Print(state->world)) continue;
    std::cout << "state " << state->world.now_ms << " " << phase << " " << next << "\n";
  }
}

absl::Status PrintHistory(const char* name, const char* fields) {
  ASSIGN_OR_RETURN(const LoadedScenario scenario,
                   ScenarioFromLines(name, {R"(about: "A history." from_start: true)", fields}));
  CheckOptions options;
  options.search_only = true;
  ASSIGN_OR_RETURN(const std::unique_ptr<Workbench> bench, Workbench::Make(scenario, options));
  std::cout << "history " << name << "\n";
  PrintStates(StatesOf(*bench));
  return absl::OkStatus();
}

}  // namespace
}  // namespace model

int main() {
  for (const auto& [name, fields] : model::kHistories) {
    const absl::Status printed = model::PrintHistory(name, fields);
    if (printed.ok()) continue;
    std::cerr << printed.message() << "\n";
    return base::kExitFailed;
  }
  return base::kExitOk;
}
