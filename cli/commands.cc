#include "cli/commands.h"

#include <cstdio>
#include <variant>

#include "base/status_macros.h"
#include "cli/common/command.h"
#include "cli/common/outputs.h"
#include "cli/flags.h"
#include "cli/gate/gate.h"
#include "cli/gate/merge.h"
#include "cli/project/init.h"
#include "cli/project/project.h"
#include "cli/project/shards.h"
#include "cli/replay/replay.h"
#include "cli/report/report.h"
#include "cli/try/merge.h"
#include "cli/try/try.h"
#include "cli/witness/witness.h"

namespace cli {
namespace {

// Replays a schedule of `try` with the command line that is stored in it.
absl::StatusOr<int> ReplayTrySchedule(const ReplayOptions& replay,
                                      const model::Schedule& schedule) {
  if (replay.step || replay.all || replay.live || !replay.design.empty() ||
      !replay.against.empty() || !replay.save_regression.empty()) {
    return UsageError(
        "a schedule saved by `try` supports only --json, --html, --bisect, --pause-at and "
        "--allow-host-network");
  }
  std::vector<std::string> arguments = {"try"};
  for (const auto& [name, value] : schedule.options) arguments.push_back(value);
  ASSIGN_OR_RETURN(Invocation invocation, ParseCommandLine(arguments));
  auto* options = std::get_if<TryOptions>(&invocation);
  if (options == nullptr) return UsageError("the schedule names no controller");
  if (schedule.path.entries.empty()) return UsageError("the schedule has no steps");
  const auto run = [&](TryOptions one) {
    one.outputs = replay.outputs;  // Do not overwrite the original campaign's reports.
    one.allow_host_network = replay.allow_host_network;  // A file cannot grant this.
    one.shard.clear();
    one.pause_at = replay.pause_at;
    return ReplayTry(one, schedule.path);
  };
  return options->config.empty() ? run(*options) : ReplayProject(*options, run);
}

struct Dispatcher {
  using ExitCode = absl::StatusOr<int>;
  ExitCode operator()(const HelpText& help) const {
    std::fputs(help.text.c_str(), stdout);
    return kExitOk;
  }
  ExitCode operator()(const InitOptions& options) const { return RunInit(options); }
  ExitCode operator()(const TryOptions& options) const {
    return options.config.empty() ? RunTry(options) : RunProject(options);
  }
  ExitCode operator()(const GateOptions& options) const { return RunGate(options); }
  ExitCode operator()(const MergeOptions& options) const {
    if (IsProjectShard(options.files[0])) return RunProjectMerge(options);
    return IsTryResult(options.files[0]) ? RunTryMerge(options) : RunMerge(options);
  }
  ExitCode operator()(const WitnessOptions& options) const { return RunWitness(options); }
  ExitCode operator()(const ReportOptions& options) const { return RunReport(options); }
  ExitCode operator()(const CompareOptions& options) const { return RunCompare(options); }
  ExitCode operator()(const ReplayOptions& options) const {
    RETURN_IF_ERROR(CheckOutputs(options.outputs, {options.file}));
    absl::StatusOr<model::ScheduleFile> file = model::LoadSchedule(options.file);
    if (!file.ok()) return UnusableSchedule(options, file.status());
    if (file->schedule.design == kTryDesign) return ReplayTrySchedule(options, file->schedule);
    if (options.pause_at) return UsageError("--pause-at needs a schedule of `try`; use --step");
    if (!options.design.empty()) file->schedule.design = options.design;
    return RunReplay(options, *file);
  }
};

}  // namespace

int RunCommand(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Invocation> invocation = ParseCommandLine(arguments);
  const absl::StatusOr<int> code =
      invocation.ok() ? std::visit(Dispatcher(), *invocation) : invocation.status();
  if (!code.ok()) Warn(code.status().message());
  return code.value_or(kExitUsage);
}

}  // namespace cli
