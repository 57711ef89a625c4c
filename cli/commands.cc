#include "cli/commands.h"

#include <cstdio>
#include <variant>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "cli/flags.h"
#include "gate/explain.h"
#include "gate/finish.h"
#include "gate/gate.h"
#include "gate/replay.h"
#include "gate/report.h"
#include "gate/table.h"
#include "gate/witness.h"
#include "reports/merge.h"
#include "reports/render/outputs.h"
#include "try/check.h"
#include "try/init.h"
#include "try/record.h"
#include "try/try.h"

namespace cli {
namespace {

absl::StatusOr<int> ReplayTrySchedule(const gate::ReplayOptions& replay,
                                      const engine::ScheduleFile& file) {
  if (replay.step || replay.all || replay.live || !replay.design.empty() ||
      !replay.save_regression.empty()) {
    return base::UsageError(
        "a schedule saved by `try` supports only --json, --html, --bisect, --pause-at and "
        "--allow-host-network");
  }
  return try_::ReplayTry(
      file, {.allow_host_network = replay.allow_host_network, .outputs = replay.outputs},
      replay.pause_at);
}

struct Dispatcher {
  using ExitCode = absl::StatusOr<int>;
  ExitCode operator()(const HelpText& help) const {
    std::fputs(help.text.c_str(), stdout);
    return base::kExitOk;
  }
  ExitCode operator()(const try_::InitOptions& options) const { return try_::RunInit(options); }
  ExitCode operator()(const try_::CheckOptions& options) const { return try_::RunCheck(options); }
  ExitCode operator()(const try_::RecordOptions& options) const {
    return try_::RecordWorkload(options);
  }
  ExitCode operator()(const try_::TryOptions& options) const { return try_::RunTry(options); }
  ExitCode operator()(const gate::GateOptions& options) const { return gate::RunGate(options); }
  ExitCode operator()(const reports::MergeOptions& options) const {
    RETURN_IF_ERROR(reports::CheckOutputs(options.outputs, options.files));
    RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
    ASSIGN_OR_RETURN(reports::Result merged, reports::MergeFiles(options.files));
    if (merged.has_gate()) return gate::FinishMerged(options, std::move(*merged.mutable_gate()));
    return try_::FinishMerged(options, std::move(merged));
  }
  ExitCode operator()(const gate::WitnessOptions& options) const {
    return gate::RunWitness(options);
  }
  ExitCode operator()(const gate::TableOptions& options) const { return gate::RunTable(options); }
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
    if (try_::IsTrySchedule(file->schedule)) return ReplayTrySchedule(options, *file);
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
