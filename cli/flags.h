// Parses the command line. flags.cc is the only file that includes CLI11, which is slow to compile.

#ifndef CLI_FLAGS_H_
#define CLI_FLAGS_H_

#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "gate/options.h"
#include "try/options.h"

namespace cli {

// The text to print for --help or --version.
struct HelpText {
  std::string text;
};

using Invocation =
    std::variant<HelpText, try_::TryOptions, gate::GateOptions, reports::MergeOptions,
                 gate::ReplayOptions, gate::WitnessOptions, gate::TableOptions, gate::ReportOptions,
                 gate::ReferenceOptions, gate::ExplainOptions, try_::InitOptions,
                 try_::CheckOptions, try_::RecordOptions>;

// Parses the arguments after the program name. Does not access the files that they name.
// Errors: InvalidArgument for an unknown, missing, malformed or conflicting argument.
absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments);

}  // namespace cli

#endif  // CLI_FLAGS_H_
