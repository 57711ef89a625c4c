#include "try/cli/commands.h"

#include <utility>
#include <variant>

#include "base/command.h"
#include "base/status_macros.h"
#include "reports/result.h"
#include "try/cli/flags.h"
#include "try/commands/check.h"
#include "try/commands/init.h"
#include "try/commands/record.h"
#include "try/commands/replay.h"
#include "try/commands/try.h"
#include "try/config/file.h"

namespace cli::try_program {
namespace {

absl::StatusOr<try_::ReplayOptions> ReplayOptionsOf(const ReplayFlags& flags) {
  try_::TryOptions test = {.config = flags.config,
                           .example = flags.example,
                           .command = flags.command,
                           .allow_host_network = flags.allow_host_network,
                           .saves_log = false,
                           .outputs = flags.outputs};
  for (const auto& [key, values] : {std::pair("crds", flags.crds), std::pair("apply", flags.apply),
                                    std::pair("env", flags.env)}) {
    const auto& field = *try_::config::Campaign::descriptor()->FindFieldByName(key);
    for (const std::string& value : values) {
      const absl::Status status = try_::config::SetFromFlag(field, value, test.flags);
      if (!status.ok()) return base::UsageError("--", key, ": ", status.message());
    }
  }
  std::vector<std::string> paths = {flags.file};
  paths.insert(paths.end(), flags.more_files.begin(), flags.more_files.end());
  return try_::ReplayOptions{.test = std::move(test),
                             .paths = paths,
                             .save_regression = flags.save_regression,
                             .shows_log = flags.all,
                             .trusts = flags.trust,
                             .pause_at = flags.pause_at};
}

absl::StatusOr<int> RunReplay(const ReplayFlags& flags) {
  const bool has_flag_of_gate =
      flags.step || flags.debug || !flags.blame.empty() || flags.live || !flags.design.empty();
  if (has_flag_of_gate) {
    return base::UsageError(
        "--step, --debug, --blame, --live and --design need a schedule of the gate");
  }
  ASSIGN_OR_RETURN(const try_::ReplayOptions options, ReplayOptionsOf(flags));
  const absl::StatusOr<int> code = WithReports(flags.outputs, reports::kTryCommand, options.paths,
                                               [&] { return try_::ReplayTry(options); });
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
  ExitCode operator()(try_::TryOptions options) const {
    options.saves_log = false;
    options.is_for_upload = true;
    return WithReports(options.outputs, reports::kTryCommand, {options.config},
                       [&] { return try_::RunTry(options); });
  }
  ExitCode operator()(const ReplayFlags& flags) const { return RunReplay(flags); }
  ExitCode operator()(const reports::MergeOptions& options) const {
    return WithReports(options.outputs, reports::kTryCommand, options.files, [&]() -> ExitCode {
      ASSIGN_OR_RETURN(reports::Result merged, ReadShards(options));
      if (merged.has_gate()) return base::UsageError("expected shards of `try`");
      return try_::FinishMerged(options, std::move(merged));
    });
  }
};

}  // namespace

int RunCommand(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Invocation> invocation = ParseCommandLine(arguments);
  if (!invocation.ok()) return ExitCodeOf(invocation.status());
  return ExitCodeOf(std::visit(Dispatcher(), *invocation));
}

}  // namespace cli::try_program
