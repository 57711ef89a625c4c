// The commands of `stopgap`, and the parts of the command line that its programs share.
//
// Users run one command, `stopgap` (main.cc). It starts the program that implements their command,
// with the same arguments. The programs are separate so that nobody builds what they do not use.

#ifndef CLI_COMMANDS_H_
#define CLI_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "cli/parser.h"
#include "reports/render/outputs.h"

namespace cli {

enum class Program : uint8_t {
  kGate,  // gate/: the model checker, with the lifecycle and the simulator.
  kTry,   // try/: the crash tester.
  kLive,  // live/: the gate's `replay`, followed by operator/conformance.
};

// A command that one program implements. `replay` and `merge` depend on their file instead.
struct CommandDefinition {
  const char* name;
  Program program;
  const char* summary;
};

// Returns them in the order of --help.
absl::Span<const CommandDefinition> CommandDefinitions();

// Declares the command `name` of CommandDefinitions. `paragraphs` end its --help.
Command AddCommand(const Parser& parser, absl::string_view name,
                   std::vector<std::string> paragraphs = {});

// Declares --example, which names a bundled controller.
void AddExample(const Command& command, std::string& example);

// The flags of `stopgap replay`. An empty string or nullopt means that the flag was not given.
struct ReplayFlags {
  std::string file;
  bool bisect = false;
  reports::OutputFiles outputs;  // Only `json` and `html` are available.

  // For a schedule of the gate.
  std::string design;
  bool all = false;
  std::optional<int> step;  // From 0. Those of the set-up are negative.
  bool objects = false;
  bool debug = false;
  std::string blame;  // A Git revision.
  std::string save_regression;
  bool live = false;

  // For a schedule of `try`.
  std::vector<std::string> more_files;
  std::optional<uint32_t> pause_at;  // From 0.
  bool allow_host_network = false;
  bool trust = false;
  std::string config, example;
  std::vector<std::string> crds, apply, env, command;

  // Returns whether any argument names the controller or its inputs.
  bool NamesProject() const {
    return !config.empty() || !example.empty() || !crds.empty() || !apply.empty() || !env.empty() ||
           !command.empty();
  }
};

// Declare the two commands that every program has, and store their flags if they are used.
void AddReplay(const Parser& parser, std::optional<ReplayFlags>& parsed);
void AddMerge(const Parser& parser, std::optional<reports::MergeOptions>& parsed);

// Returns `error`, unless --bisect is set: then prints it and returns kExitDiverged, so that
// `git bisect run` skips a revision that cannot be built or cannot read the schedule.
absl::StatusOr<int> CannotReplay(const ReplayFlags& flags, const absl::Status& error);

// Checks the output paths of `merge`, and returns the sum of its shards. Errors: as
// reports::CheckOutputs and reports::MergeFiles.
absl::StatusOr<reports::Result> ReadShards(const reports::MergeOptions& options);

// Flags that several commands have.
void AddScheduleDir(const Command& command, std::string& directory);
void AddOutputs(const Command& command, reports::OutputFiles& files, std::string& schedule_dir);
void AddAllowHostNetwork(const Command& command, bool& value);
// An empty `design` is described as the one that a schedule has recorded.
Flag AddDesign(const Command& command, std::string& design);

// Prints `help` and returns kExitOk.
int PrintHelp(const HelpText& help);

// Runs a command that writes `outputs`, so that no earlier report outlasts it however it ends. No
// output may be one of `inputs`.
absl::StatusOr<int> WithReports(const reports::OutputFiles& outputs, const std::string& command,
                                const std::vector<std::string>& inputs,
                                absl::FunctionRef<absl::StatusOr<int>()> run);

// Returns `code`. Prints an error to standard error, and returns kExitUsage for it.
int ExitCodeOf(const absl::StatusOr<int>& code);

// The body of each program's main(). `run` receives the arguments after the program name, and
// returns an exit code of base/command.h.
int Main(int argc, char** argv, int (*run)(const std::vector<std::string>&));

}  // namespace cli

#endif  // CLI_COMMANDS_H_
