// The command line of stopgap-try, the crash tester's program.

#ifndef CLI_TRY_FLAGS_H_
#define CLI_TRY_FLAGS_H_

#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "try/options.h"

namespace cli::try_program {

using Invocation = std::variant<HelpText, ReplayFlags, reports::MergeOptions, try_::TryOptions,
                                try_::InitOptions, try_::CheckOptions, try_::RecordOptions>;

// Parses the arguments after the program name. Errors: as Parser::Parse.
absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments);

}  // namespace cli::try_program

#endif  // CLI_TRY_FLAGS_H_
