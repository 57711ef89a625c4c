// The parsed flags of each command. cli/flags.cc declares the flags, with their help and
// validation. An empty string or nullopt means that the flag was not given.

#ifndef CLI_COMMON_OPTIONS_H_
#define CLI_COMMON_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

namespace cli {

inline constexpr char kDefaultScheduleDir[] = "schedules";

// The paths of the reports to write.
struct OutputFiles {
  std::string json, junit, sarif, summary, html;
};

// Selects the scenarios to explore and controls the worker processes.
struct ExploreOptions {
  std::vector<std::string> scenarios;  // Globs. Empty selects all.
  std::string design = "current";
  int parallel = 2;
  bool quiet = false;
};

struct GateOptions {
  ExploreOptions explore;
  bool quick = false;
  bool exhaustive = false;
  std::optional<uint32_t> random_pairs;
  uint64_t seed = 1;
  std::optional<uint32_t> faults_max;
  bool no_extra_crash = false;
  std::optional<uint64_t> states_max;
  absl::Duration timeout = absl::InfiniteDuration();
  std::string exchange;  // Two dispatch steps: "mark,create".
  std::string against;   // The path of a baseline build.
  std::string shard;     // "K/N".
  std::string drop_assumption;
  std::string cache_dir;
  std::string schedule_dir = kDefaultScheduleDir;
  OutputFiles outputs;
  bool exact = false;
  bool no_memo = false;
  bool all_probes = false;
  bool no_journal = false;
};

struct MergeOptions {
  std::vector<std::string> files;
  std::string schedule_dir = kDefaultScheduleDir;
  OutputFiles outputs;
};

struct ReplayOptions {
  std::string file;
  std::string design;  // Overrides the schedule's design.
  bool all = false;
  std::optional<uint32_t> step;  // From 0.
  bool objects = false;
  std::optional<uint32_t> pause_at;  // From 0.
  std::string against;
  std::string save_regression;
  bool bisect = false;
  bool live = false;  // Also run it with the real manager, API server and database.
  bool allow_host_network = false;
  OutputFiles outputs;  // Only `json` and `html` are available.
};

struct WitnessOptions {
  std::string scenario;
  std::vector<std::string> goals;
  std::string design = "current";
  std::optional<uint32_t> faults_max;
  std::string schedule_dir = kDefaultScheduleDir;
};

// Options of `table` and of the `report` commands that are generated from one gate run.
struct ReportOptions {
  enum class Kind { kDurableWrites, kCoverage, kSafetyState, kGuarantees };
  Kind kind = Kind::kDurableWrites;
  ExploreOptions explore;
  std::string from;  // The output of `gate --json`, to read instead of exploring.
  bool write = false;
  bool check = false;
  std::string format = "markdown";
  std::string json;
};

struct CompareOptions {
  std::string old_file, new_file;
};

struct InitOptions {
  bool force = false;
  bool schema = false;
};

inline constexpr char kDefaultConfig[] = "stopgap.yaml";

class TryExtension;  // See cli/try/extension.h.

struct TryOptions {
  // One --then-apply or --then-delete.
  struct WorkloadStep {
    bool is_delete = false;
    std::string target;
  };

  std::vector<std::string> arguments;  // Everything after "try"; saved in schedules for replay.
  std::vector<std::string> command;    // The controller and its arguments.
  std::string example;                 // "buggy" or "fixed", instead of `command`.
  std::string config;                  // The project file; empty if none is used.
  std::vector<std::string> workloads;  // Names in that file. Empty selects all.
  std::string accept;                  // The reason for adding new findings to that file.
  TryExtension* extension = nullptr;   // Not a flag. Set for the workloads of a project.
  std::vector<std::string> crds, apply;
  std::vector<WorkloadStep> workload;  // In command-line order.
  std::vector<std::string> invariants, converged_invariants, at_most_once, cluster_faults;
  std::vector<std::string> allowed_outcomes, may_repeat, focus;
  std::vector<std::string> ignore;  // KIND:PATH.
  std::vector<std::string> disabled_controllers;
  std::string service_account;  // NAMESPACE/NAME or "none".
  std::string upgrade_from;     // A shell command.
  std::vector<std::string> expectations, allow_unready, allow_errors;
  bool thorough = false;
  std::vector<std::string> environment;  // NAME or NAME=VALUE.
  bool allow_host_network = false;
  std::string pod_stub, exec_stub, app_stub;
  std::string dependency, dependency_dump, dependency_restore;
  absl::Duration timeout = absl::Seconds(60);
  absl::Duration horizon = absl::Minutes(15);
  absl::Duration real_horizon = absl::Seconds(10);
  bool real_time = false;
  uint64_t states_max = 2000;
  std::optional<uint32_t> parallel;
  std::string table;
  std::string shard;  // "K/N".
  absl::Duration time_budget = absl::InfiniteDuration();
  std::optional<uint32_t> pause_at;  // Set by `replay`.
  std::string schedule_dir = kDefaultScheduleDir;
  OutputFiles outputs;
};

}  // namespace cli

#endif  // CLI_COMMON_OPTIONS_H_
