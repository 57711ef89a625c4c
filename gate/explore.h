// Loads scenarios by name and model-checks them in parallel worker processes.

#ifndef GATE_EXPLORE_H_
#define GATE_EXPLORE_H_

#include <csignal>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "gate/ranking.h"
#include "gate/shared_flags.h"
#include "model/scenarios/scenario.h"
#include "model/search/replay.h"
#include "reports/report.pb.h"

namespace gate {

struct ExploreRequest {
  std::vector<model::LoadedScenario> scenarios;
  model::CheckOptions options;
  int parallel = 1;
  absl::Time deadline = absl::InfiniteFuture();             // For all work together.
  bool quiet = false;                                       // No progress on standard error.
  const volatile std::sig_atomic_t* interrupted = nullptr;  // If set, nonzero cancels the search.
  // The names of scenarios to start before all others. This affects only the progress messages.
  std::set<std::string> first;
  // Called with each scenario's report, in the order of size; see ExploreAll().
  std::function<void(reports::ScenarioReport&)> on_report;
  // Called after `on_report`. Returns true to omit all larger scenarios.
  std::function<bool(const reports::ScenarioReport&)> stops_after;
  // By model::Property: those whose violation standard error has had. Copies share them.
  std::shared_ptr<SharedFlags> announced =
      std::make_shared<SharedFlags>(model::Properties().size());
  // With `stops_after`: take the scenarios in the order of ByRank(), and not of their size.
  bool by_rank = false;
  Suspects suspects;  // For that order.
  // Without a state limit in `options`: stop a scenario that has many times its recorded states.
  bool limits_growth = false;
  bool shows_loops = false;         // Say what a scenario repeats if it reaches a state limit.
  std::string units = "scenarios";  // In the log of the progress.
  bool observe_table = false;       // Fill ScenarioReport::table_observations.

  bool IsInterrupted() const { return interrupted != nullptr && *interrupted != 0; }
};

// Replaces the progress line, which only a terminal shows. An empty `text` erases it.
void ShowProgress(const ExploreRequest& request, const std::string& text);

// A scenario's position in the run, for progress messages.
struct Position {
  size_t number = 1;  // From 1.
  size_t count = 1;
};

// Returns a progress line: "schema-x (41 of 174): 20000 states, 153 waiting, 2 faults".
std::string Progress(const std::string& scenario, Position position,
                     const engine::Statistics& statistics);

// Explores the scenarios in worker processes, and returns the reports in the order of the request.
// Starts with the largest scenario, or with the smallest if the request has `stops_after`. A
// scenario that crashed, was cancelled or did not start before the deadline has `error` set. One
// that is cancelled after a violation keeps its result so far.
std::vector<reports::ScenarioReport> ExploreAll(const ExploreRequest& request);

// Returns the names of the scenarios whose schedules were last saved in `schedule_dir`.
std::set<std::string> LastFailedScenarios(const std::string& schedule_dir);

// Loads the scenarios whose names match any of `globs`, or all if there are none. Other files are
// not parsed, so an invalid one has no effect. An argument that ends in ".textproto" is the path of
// a scenario file. Errors: InvalidArgument if a glob matches nothing or a selected scenario is
// invalid.
absl::StatusOr<std::vector<model::LoadedScenario>> ScenariosNamed(
    const std::vector<std::string>& globs);

// Loads the scenario that a schedule was recorded for. Errors name the schedule's file and line.
absl::StatusOr<model::LoadedScenario> ScenarioOf(const engine::ScheduleFile& file);

// Returns "schema" or "migration".
std::string FamilyOf(const model::LoadedScenario& scenario);

}  // namespace gate

#endif  // GATE_EXPLORE_H_
