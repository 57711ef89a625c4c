// Runs the commands of stopgap-gate, the model checker's program.

#ifndef GATE_CLI_COMMANDS_H_
#define GATE_CLI_COMMANDS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "gate/replay.h"

namespace cli::gate_program {

// Parses `arguments` (without the program name), runs the command and returns its exit code
// (base/command.h). Results go to standard output; progress and errors to standard error.
int RunCommand(const std::vector<std::string>& arguments);

// Runs `replay` on a schedule of the gate. `then` is as for gate::RunReplay.
absl::StatusOr<int> RunReplay(const ReplayFlags& flags, const gate::AfterReplay& then = nullptr);

}  // namespace cli::gate_program

#endif  // GATE_CLI_COMMANDS_H_
