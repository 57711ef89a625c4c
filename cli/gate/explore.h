// Exploring many scenarios at once for the gate and the table.

#ifndef CLI_GATE_EXPLORE_H_
#define CLI_GATE_EXPLORE_H_

#include <csignal>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/gate/result_cache.h"
#include "model/check.h"
#include "model/scenarios/scenario.h"
#include "reports/report.pb.h"

namespace cli {

struct ExploreRequest {
  std::vector<model::LoadedScenario> scenarios;
  model::CheckOptions options;
  int at_once = 2;
  std::optional<uint64_t> seconds_max;                      // For all of it; nullopt: no limit.
  bool quiet = false;                                       // No progress on standard error.
  const volatile std::sig_atomic_t* interrupted = nullptr;  // Ends it when it is not 0.
  Results results;                                          // What was found before.
  // Told of each scenario's report, in order.
  std::function<void(reports::ScenarioReport&)> on_report;
};

// One scenario of those that are explored.
struct Place {
  size_t number = 1;  // From 1.
  size_t count = 1;
};

// Returns what is said while a scenario is explored: how far it is, and how far all of them are.
std::string Progress(const std::string& scenario, Place place, const model::Statistics& statistics);

// Explores each scenario in a process of its own and returns their reports, in order.
std::vector<reports::ScenarioReport> ExploreAll(const ExploreRequest& request);

// Reads the scenarios below scenarios/ whose names match one of `globs` (none: all), and no other,
// so that one that somebody is still writing keeps nobody from running the rest. A glob with a +,
// such as schema-rival+schema-job-*, means every such pair that goes together, crossed. Errors:
// InvalidArgument, one line, also when one of the globs matches nothing.
absl::StatusOr<std::vector<model::LoadedScenario>> ScenariosNamed(
    const std::vector<std::string>& globs);

}  // namespace cli

#endif  // CLI_GATE_EXPLORE_H_
