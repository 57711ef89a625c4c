// The main() of stopgap-live, the program of `replay --live`. It is separate from the gate's
// because it needs the sandbox of `try`.

#include "base/command.h"
#include "base/status_macros.h"
#include "cli/commands.h"
#include "gate/cli/commands.h"
#include "operator/conformance/command.h"

namespace cli {
namespace {

absl::StatusOr<int> Replay(const std::vector<std::string>& arguments) {
  Parser parser;
  std::optional<ReplayFlags> flags;
  AddReplay(parser, flags);
  ASSIGN_OR_RETURN(const std::optional<HelpText> help, parser.Parse(arguments));
  if (help) return PrintHelp(*help);
  if (!flags || !flags->live) return base::UsageError("expected `replay --live`");
  return gate_program::RunReplay(*flags, conformance::RunLiveReplay);
}

int Run(const std::vector<std::string>& arguments) { return ExitCodeOf(Replay(arguments)); }

}  // namespace
}  // namespace cli

int main(int argc, char** argv) { return cli::Main(argc, argv, cli::Run); }
