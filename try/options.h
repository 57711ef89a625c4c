// The parsed flags of `init` and `try`. cli/flags.cc declares the flags.

#ifndef TRY_OPTIONS_H_
#define TRY_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "reports/render/outputs.h"

namespace try_ {

struct InitOptions {
  bool force = false;
  bool schema = false;
};

inline constexpr char kDefaultConfig[] = "stopgap.yaml";

class TryExtension;  // See try/extension.h.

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
  std::string schedule_dir = reports::kDefaultScheduleDir;
  reports::OutputFiles outputs;
};

}  // namespace try_

#endif  // TRY_OPTIONS_H_
