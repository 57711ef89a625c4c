// The command lines of `stopgap try` and its relatives. What to test is in a Campaign; the rest is
// about one invocation, and is not saved in schedules. An empty string means that a flag was not
// given.

#ifndef TRY_COMMANDS_OPTIONS_H_
#define TRY_COMMANDS_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "reports/render/outputs.h"
#include "try/config/campaign.pb.h"

namespace try_ {

struct TryOptions {
  std::string config = {};  // The project file. Empty selects stopgap.yaml.
  std::string example = {};
  config::Campaign flags = {};              // Merged into each workload.
  std::vector<std::string> command = {};    // Replaces that of the first process.
  std::vector<std::string> workloads = {};  // Names in the file. Empty selects all.
  std::string accept = {};                  // The reason for adding new findings to the file.

  bool allow_host_network = false;  // No file can grant this.
  std::optional<uint32_t> parallel = {};
  std::string shard = {};                 // "K/N".
  std::optional<uint32_t> runs_max = {};  // Planned runs, for all workloads together.
  std::optional<uint32_t> walks = {};     // Random ones instead, for all workloads together.
  absl::Duration time_budget = absl::InfiniteDuration();
  bool is_verbose = false;
  std::string schedule_dir = reports::kDefaultScheduleDir;
  bool is_for_upload = false;  // See SearchOptions.
  bool saves_log = true;  // Of a reference run. `try` and `replay` do not, because CI runs them.
  reports::OutputFiles outputs = {};
};

struct CheckOptions {
  TryOptions test;
  bool confirms = false;              // Add `expect` to the project file where evidence is missing.
  std::vector<uint32_t> writes = {};  // The numbers of those in the table to replay.
  bool pauses = false;
  std::optional<uint32_t> pause_at = {};  // By default, the last step.
};

struct ReplayOptions {
  TryOptions test;
  std::vector<std::string> paths;    // Schedules, regressions, or directories of them.
  std::string save_regression = {};  // The name under which to keep the only one.
  bool shows_log = false;
  bool trusts = false;  // Use a schedule's commands, paths and variables instead of the local ones.
  std::optional<uint32_t> pause_at = {};
};

struct RecordOptions {
  TryOptions test;
  std::string name;                  // Of the new workload.
  std::vector<std::string> command;  // The client.
};

struct InitOptions {
  std::vector<std::string> samples = {};  // Files. Empty leaves the choice to `init`.
  std::vector<std::string> command = {};  // The controller. Likewise.
  bool force = false;
  bool no_check = false;  // Do not build or run the operator.
  bool allow_host_network = false;
  bool schema = false;     // Only print the JSON Schema.
  bool reference = false;  // Only print the reference page.
};

}  // namespace try_

#endif  // TRY_COMMANDS_OPTIONS_H_
