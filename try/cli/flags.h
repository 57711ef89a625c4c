// The command line of stopgap-try, the crash tester's program.

#ifndef TRY_CLI_FLAGS_H_
#define TRY_CLI_FLAGS_H_

#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "try/commands/options.h"

namespace cli::try_program {

using Invocation = std::variant<HelpText, ReplayFlags, reports::MergeOptions, try_::TryOptions,
                                try_::InitOptions, try_::CheckOptions, try_::RecordOptions>;

// Parses the arguments after the program name. Errors: as Parser::Parse.
absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments);

}  // namespace cli::try_program

#endif  // TRY_CLI_FLAGS_H_
