#include "gate/cli/commands.h"

#include <utility>
#include <variant>

#include "base/command.h"
#include "base/status_macros.h"
#include "gate/cli/flags.h"
#include "gate/explain.h"
#include "gate/finish.h"
#include "gate/gate.h"
#include "gate/table.h"
#include "gate/witness.h"
#include "reports/result.h"

namespace cli::gate_program {
namespace {

struct Dispatcher {
  using ExitCode = absl::StatusOr<int>;
  ExitCode operator()(const HelpText& help) const { return PrintHelp(help); }
  ExitCode operator()(const gate::GateOptions& options) const {
    return WithReports(options.outputs, reports::kGateCommand, {},
                       [&] { return gate::RunGate(options); });
  }
  ExitCode operator()(const gate::WitnessOptions& options) const {
    return gate::RunWitness(options);
  }
  ExitCode operator()(const gate::TableOptions& options) const { return gate::RunTable(options); }
  ExitCode operator()(const gate::ExplainOptions& options) const {
    return gate::RunExplain(options);
  }
  ExitCode operator()(const ReplayFlags& flags) const {
    if (flags.live || !flags.blame.empty())
      return base::UsageError("--live and --blame need the `stopgap` command");
    return RunReplay(flags);
  }
  ExitCode operator()(const reports::MergeOptions& options) const {
    return WithReports(options.outputs, reports::kGateCommand, options.files, [&]() -> ExitCode {
      ASSIGN_OR_RETURN(reports::Result merged, ReadShards(options));
      if (!merged.has_gate()) return base::UsageError("expected shards of `gate`");
      return gate::FinishMerged(options, std::move(*merged.mutable_gate()));
    });
  }
};

}  // namespace

int RunCommand(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Invocation> invocation = ParseCommandLine(arguments);
  if (!invocation.ok()) return ExitCodeOf(invocation.status());
  return ExitCodeOf(std::visit(Dispatcher(), *invocation));
}

absl::StatusOr<int> RunReplay(const ReplayFlags& flags, const gate::AfterReplay& then) {
  if (flags.pause_at) return base::UsageError("--pause-at needs a schedule of `try`; use --step");
  const gate::ReplayOptions options = {.file = flags.file,
                                       .design = flags.design,
                                       .all = flags.all,
                                       .step = flags.step,
                                       .objects = flags.objects,
                                       .debug = flags.debug,
                                       .save_regression = flags.save_regression,
                                       .outputs = flags.outputs};
  const absl::StatusOr<int> code = WithReports(flags.outputs, "stopgap replay", {flags.file},
                                               [&] { return gate::RunReplay(options, then); });
  // `git bisect run` would take a changed convention for the bug.
  if (flags.bisect && code.ok() && *code == base::kExitStale) return base::kExitOk;
  return code.ok() ? code : CannotReplay(flags, code.status());
}

}  // namespace cli::gate_program
