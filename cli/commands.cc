#include "cli/commands.h"

#include <cstdio>
#include <variant>

#include "base/command.h"
#include "base/status_macros.h"
#include "cli/flags.h"
#include "gate/explain.h"
#include "gate/gate.h"
#include "gate/merge.h"
#include "gate/replay.h"
#include "gate/report.h"
#include "gate/witness.h"
#include "reports/render/outputs.h"
#include "try/config/init.h"
#include "try/project.h"
#include "try/results/merge.h"
#include "try/results/shards.h"
#include "try/try.h"

namespace cli {
namespace {

// Replays a schedule of `try` with the command line that is stored in it.
absl::StatusOr<int> ReplayTrySchedule(const gate::ReplayOptions& replay,
                                      const engine::Schedule& schedule) {
  if (replay.step || replay.all || replay.live || !replay.design.empty() ||
      !replay.against.empty() || !replay.save_regression.empty()) {
    return base::UsageError(
        "a schedule saved by `try` supports only --json, --html, --bisect, --pause-at and "
        "--allow-host-network");
  }
  std::vector<std::string> arguments = {"try"};
  for (const auto& [name, value] : schedule.options) arguments.push_back(value);
  ASSIGN_OR_RETURN(Invocation invocation, ParseCommandLine(arguments));
  auto* options = std::get_if<try_::TryOptions>(&invocation);
  if (options == nullptr) return base::UsageError("the schedule names no controller");
  if (schedule.path.entries.empty()) return base::UsageError("the schedule has no steps");
  const auto run = [&](try_::TryOptions one) {
    one.outputs = replay.outputs;  // Do not overwrite the original campaign's reports.
    one.allow_host_network = replay.allow_host_network;  // A file cannot grant this.
    one.shard.clear();
    one.pause_at = replay.pause_at;
    return try_::ReplayTry(one, schedule.path);
  };
  return options->config.empty() ? run(*options) : try_::ReplayProject(*options, run);
}

struct Dispatcher {
  using ExitCode = absl::StatusOr<int>;
  ExitCode operator()(const HelpText& help) const {
    std::fputs(help.text.c_str(), stdout);
    return base::kExitOk;
  }
  ExitCode operator()(const try_::InitOptions& options) const { return try_::RunInit(options); }
  ExitCode operator()(const try_::TryOptions& options) const {
    return options.config.empty() ? try_::RunTry(options) : try_::RunProject(options);
  }
  ExitCode operator()(const gate::GateOptions& options) const { return gate::RunGate(options); }
  ExitCode operator()(const reports::MergeOptions& options) const {
    if (try_::IsProjectShard(options.files[0])) return try_::RunProjectMerge(options);
    return try_::IsTryResult(options.files[0]) ? try_::RunTryMerge(options)
                                               : gate::RunMerge(options);
  }
  ExitCode operator()(const gate::WitnessOptions& options) const {
    return gate::RunWitness(options);
  }
  ExitCode operator()(const gate::ReportOptions& options) const { return gate::RunReport(options); }
  ExitCode operator()(const gate::ReferenceOptions& options) const {
    return gate::RunReference(options);
  }
  ExitCode operator()(const gate::ExplainOptions& options) const {
    return gate::RunExplain(options);
  }
  ExitCode operator()(const gate::ReplayOptions& options) const {
    RETURN_IF_ERROR(reports::CheckOutputs(options.outputs, {options.file}));
    absl::StatusOr<engine::ScheduleFile> file = engine::LoadSchedule(options.file);
    if (!file.ok()) return gate::UnusableSchedule(options, file.status());
    if (file->schedule.design == try_::kTryDesign)
      return ReplayTrySchedule(options, file->schedule);
    if (options.pause_at)
      return base::UsageError("--pause-at needs a schedule of `try`; use --step");
    if (!options.design.empty()) file->schedule.design = options.design;
    return gate::RunReplay(options, *file);
  }
};

}  // namespace

int RunCommand(const std::vector<std::string>& arguments) {
  const absl::StatusOr<Invocation> invocation = ParseCommandLine(arguments);
  const absl::StatusOr<int> code =
      invocation.ok() ? std::visit(Dispatcher(), *invocation) : invocation.status();
  if (!code.ok()) base::Warn(code.status().message());
  return code.value_or(base::kExitUsage);
}

}  // namespace cli
