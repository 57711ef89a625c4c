// The parsed flags of the gate's commands. cli/ declares the flags, with their help and validation.
// An empty string or nullopt means that the flag was not given.

#ifndef GATE_OPTIONS_H_
#define GATE_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "reports/render/outputs.h"

namespace gate {

// Selects the scenarios to explore and controls the worker processes.
struct ExploreOptions {
  std::vector<std::string> scenarios;  // Globs. Empty selects all.
  std::string design = "current";
  std::optional<int> parallel;
  bool quiet = false;
};

struct GateOptions {
  ExploreOptions explore;
  bool verbose = false;
  bool write_sizes = false;  // See order.h.
  bool fail_fast = false;
  bool exhaustive = false;
  std::optional<uint32_t> swarm;  // The number of random walks, which replace the scenarios.
  uint64_t seed = 1;
  std::optional<uint32_t> faults_max;
  bool quick = false;
  std::optional<uint64_t> states_max;
  absl::Duration time_budget = absl::InfiniteDuration();
  std::string exchange;  // Two dispatch steps: "mark,create".
  std::string shard;     // "K/N".
  std::string drop_assumption;
  std::string schedule_dir = reports::kDefaultScheduleDir;
  reports::OutputFiles outputs;
  bool no_memo = false;
  std::string stop_at;  // The name of a property.
};

struct ReplayOptions {
  std::string file;
  std::string design;  // Overrides the schedule's design.
  bool all = false;
  std::optional<int> step;  // From 0. Those of the set-up are negative.
  bool objects = false;
  bool debug = false;  // Also run the pass of `step` for the debugger; see debug.h.
  std::string save_regression;
  reports::OutputFiles outputs;  // Only `json` and `html` are available.
};

struct WitnessOptions {
  std::string scenario;
  std::vector<std::string> goals;
  std::string design = "current";
  std::optional<uint32_t> faults_max;
  std::string schedule_dir = reports::kDefaultScheduleDir;
};

struct TableOptions {
  std::string design = "current";
  bool all = false;
  std::string example;  // The id of a row.
  std::string format = "markdown";
  bool write = false;  // Regenerate all pages in docs/.
  bool check = false;
  std::optional<int> parallel;
  std::string schedule_dir = reports::kDefaultScheduleDir;
};

struct ExplainOptions {
  std::vector<std::string> words;  // The name. Some verdicts have several words.
};

}  // namespace gate

#endif  // GATE_OPTIONS_H_
