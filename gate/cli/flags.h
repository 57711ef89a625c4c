// The command line of stopgap-gate, the model checker's program.

#ifndef GATE_CLI_FLAGS_H_
#define GATE_CLI_FLAGS_H_

#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "gate/options.h"

namespace cli::gate_program {

using Invocation = std::variant<HelpText, ReplayFlags, reports::MergeOptions, gate::GateOptions,
                                gate::WitnessOptions, gate::TableOptions, gate::ExplainOptions>;

// Parses the arguments after the program name. Errors: as Parser::Parse.
absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments);

}  // namespace cli::gate_program

#endif  // GATE_CLI_FLAGS_H_
