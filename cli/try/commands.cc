#include "cli/try/commands.h"

#include <utility>
#include <variant>

#include "base/command.h"
#include "base/status_macros.h"
#include "cli/try/flags.h"
#include "try/check.h"
#include "try/init.h"
#include "try/record.h"
#include "try/try.h"

namespace cli::try_program {
namespace {

absl::StatusOr<int> RunReplay(const ReplayFlags& flags) {
  RETURN_IF_ERROR(reports::CheckOutputs(flags.outputs, {flags.file}));
  const bool has_flag_of_gate = flags.step || flags.all || flags.live || !flags.design.empty() ||
                                !flags.save_regression.empty();
  if (has_flag_of_gate) {
    return base::UsageError(
        "a schedule saved by `try` supports only --json, --html, --bisect, --pause-at and "
        "--allow-host-network");
  }
  const try_::TryOptions options = {.allow_host_network = flags.allow_host_network,
                                    .outputs = flags.outputs};
  const absl::StatusOr<int> code = try_::ReplayTry(flags.file, options, flags.pause_at);
  if (absl::IsFailedPrecondition(code.status())) {
    base::Warn(code.status().message());
    base::Warn("to test the controller as it is now, run `stopgap try`");
    return base::kExitDiverged;
  }
  return code.ok() ? code : CannotReplay(flags, code.status());
}

struct Dispatcher {
  using ExitCode = absl::StatusOr<int>;
  ExitCode operator()(const HelpText& help) const { return PrintHelp(help); }
  ExitCode operator()(const try_::InitOptions& options) const { return try_::RunInit(options); }
  ExitCode operator()(const try_::CheckOptions& options) const { return try_::RunCheck(options); }
  ExitCode operator()(const try_::RecordOptions& options) const {
    return try_::RecordWorkload(options);
  }
  ExitCode operator()(const try_::TryOptions& options) const { return try_::RunTry(options); }
  ExitCode operator()(const ReplayFlags& flags) const { return RunReplay(flags); }
  ExitCode operator()(const reports::MergeOptions& options) const {
    ASSIGN_OR_RETURN(reports::Result merged, ReadShards(options));
    if (merged.has_gate()) return base::UsageError("expected shards of `try`");
    return try_::FinishMerged(options, std::move(merged));
  }
};

}  // namespace

int RunCommand(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Invocation> invocation = ParseCommandLine(arguments);
  if (!invocation.ok()) return ExitCodeOf(invocation.status());
  return ExitCodeOf(std::visit(Dispatcher(), *invocation));
}

}  // namespace cli::try_program
