#include "try/try.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "absl/functional/function_ref.h"
#include "base/command.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "base/temp_directory.h"
#include "engine/schedule.h"
#include "reports/render/colour.h"
#include "reports/render/outputs.h"
#include "reports/render/schedule_directory.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"
#include "reports/result.h"
#include "try/extension.h"
#include "try/pause.h"
#include "try/results/environment.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/shard.h"
#include "try/search/replayer.h"
#include "try/search/search.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

// Returns the path of a bundled file: from `variable` if the launcher set it, and otherwise `name`
// in the executable's directory.
std::string BundledPath(const char* variable, const std::string& name) {
  std::error_code error;
  return base::GetEnv(variable,
                      std::filesystem::read_symlink("/proc/self/exe", error).parent_path() / name);
}

// Expands --example into the bundled controller and its manifests.
void ExpandExample(TryOptions& options) {
  if (options.example.empty()) return;
  options.command = {BundledPath("STOPGAP_EXAMPLE_CONTROLLERS", "example-controllers"),
                     "random-name"};
  if (options.example != "fixed") options.command.push_back("--with-bug");
  const std::string directory = BundledPath("STOPGAP_ROOT", "") + "/examples/controllers/";
  options.crds.push_back(directory + "crds.yaml");
  options.apply.push_back(directory + "task.yaml");
}

// Each sandbox keeps a core busy and needs several hundred megabytes.
uint32_t DefaultParallelism() {
  cpu_set_t cores;
  if (sched_getaffinity(0, sizeof(cores), &cores) != 0) return 1;
  return static_cast<uint32_t>(std::clamp(CPU_COUNT(&cores), 1, 4));
}

SearchOptions SearchOptionsFor(const TryOptions& options, const Environment& environment) {
  SearchOptions campaign;
  campaign.at_most_once = options.at_most_once;
  campaign.may_repeat = options.may_repeat;
  campaign.states_max = options.states_max;
  for (const std::string& rule : options.ignore) {
    campaign.ignore.push_back(ParseIgnoreRule(rule).value());  // Validated with the flags.
  }
  campaign.thorough = options.thorough;
  campaign.pool.sandbox = {BundledPath("STOPGAP_SANDBOX", "sandbox")};
  campaign.pool.command = options.command;
  if (!options.upgrade_from.empty()) {
    // `env` accepts leading assignments, and `exec` lets the program receive signals.
    campaign.pool.old_command = {"sh", "-c", "exec env " + options.upgrade_from};
  }
  campaign.pool.parallel = options.parallel.value_or(DefaultParallelism());
  campaign.pool.timeout_ms = absl::ToInt64Milliseconds(options.timeout);

  protocol::OpenRequest& open = campaign.pool.open;
  open.mutable_crds()->Assign(options.crds.begin(), options.crds.end());
  open.mutable_apply()->Assign(options.apply.begin(), options.apply.end());
  open.mutable_invariants()->Assign(options.invariants.begin(), options.invariants.end());
  open.mutable_expectations()->Assign(options.expectations.begin(), options.expectations.end());
  open.mutable_allow_unready()->Assign(options.allow_unready.begin(), options.allow_unready.end());
  open.mutable_allow_errors()->Assign(options.allow_errors.begin(), options.allow_errors.end());
  open.mutable_converged_invariants()->Assign(options.converged_invariants.begin(),
                                              options.converged_invariants.end());
  open.mutable_disabled_controllers()->Assign(options.disabled_controllers.begin(),
                                              options.disabled_controllers.end());
  open.mutable_allowed_outcomes()->Assign(options.allowed_outcomes.begin(),
                                          options.allowed_outcomes.end());
  open.mutable_focus()->Assign(options.focus.begin(), options.focus.end());
  open.set_service_account(options.service_account);
  open.set_horizon_ms(absl::ToInt64Milliseconds(options.horizon));
  open.set_real_horizon_ms(absl::ToInt64Milliseconds(options.real_horizon));
  if (!options.real_time) open.set_clock(BundledPath("STOPGAP_CLOCK", "clock"));
  open.set_dependency(options.dependency);
  open.set_dependency_dump(options.dependency_dump);
  open.set_dependency_restore(options.dependency_restore);
  open.set_pod_stub(options.pod_stub);
  open.set_exec_stub(options.exec_stub);
  open.set_app_stub(options.app_stub);
  open.set_assets(base::GetEnv("KUBEBUILDER_ASSETS", base::GetEnv("STOPGAP_KUBERNETES")));
  open.mutable_environment()->insert(environment.variables().begin(),
                                     environment.variables().end());
  open.set_allow_host_network(options.allow_host_network);
  open.set_thorough(options.thorough);
  for (const TryOptions::WorkloadStep& step : options.workload) {
    if (step.is_delete) {
      open.add_workload()->set_delete_object(step.target);
    } else {
      open.add_workload()->set_apply_path(step.target);
    }
    campaign.workload.push_back((step.is_delete ? "--then-delete " : "--then-apply ") +
                                step.target);
  }
  for (const std::string& fault : options.cluster_faults) {
    if (fault == "busy") {
      campaign.busy = true;  // An additional run, not a fault in every run.
    } else {
      open.add_cluster_faults(fault);
    }
  }
  if (options.extension != nullptr) options.extension->Configure(environment, campaign);
  return campaign;
}

// Updates one line on a terminal; otherwise logs a line every 15 seconds.
void ShowProgress(const Search& campaign) {
  static const bool is_terminal = isatty(STDERR_FILENO) == 1;
  if (is_terminal) {
    std::fprintf(stderr, "\r\033[K%s", campaign.Progress().c_str());
    return;
  }
  constexpr std::chrono::seconds kEvery(15);
  static auto last = std::chrono::steady_clock::now();
  const auto now = std::chrono::steady_clock::now();
  if (now - last < kEvery) return;
  last = now;
  std::fprintf(stderr, "stopgap: %s\n", campaign.Progress().c_str());
}

void ClearProgress() {
  if (isatty(STDERR_FILENO) == 1) std::fputs("\r\033[K", stderr);
}

engine::Schedule ScheduleOf(const TryOptions& options, const Environment& environment,
                            const Search& campaign, const Cause& cause) {
  engine::Schedule schedule;
  schedule.scenario = options.command[0];
  schedule.scenario_sha256 = base::Sha256Hex(base::ReadFile(options.command[0]).value_or(""));
  schedule.design = kTryDesign;
  for (const std::string& word : options.arguments) schedule.options.emplace_back("word", word);
  schedule.violates = environment.Redact(TitleOf(cause));
  schedule.path = PathOf(campaign.results()[cause.results[0]].history);
  for (engine::PathEntry& entry : schedule.path.entries) {
    entry.step = environment.Redact(entry.step);
    entry.crash_point.label = environment.Redact(entry.crash_point.label);
  }
  return schedule;
}

// Saves the first schedule of each cause and returns the paths in order. The path is empty for a
// cause that also occurs without faults.
std::vector<std::string> SaveSchedules(const TryOptions& options, const Environment& environment,
                                       const Search& campaign) {
  reports::ScheduleDirectory directory(options.schedule_dir);
  std::vector<std::string> files;
  size_t bugs = 0, warnings = 0, flaky = 0;
  for (const Cause& cause : campaign.causes()) {
    if (cause.reproduced == Cause::Reproduced::kWithoutFaults) {
      files.emplace_back();
      continue;
    }
    const std::string name = cause.IsBug()       ? absl::StrCat(++bugs)
                             : cause.IsWarning() ? absl::StrCat("warning-", ++warnings)
                                                 : absl::StrCat("flaky-", ++flaky);
    files.push_back(
        directory.Save(name + ".schedule",
                       engine::FormatSchedule(ScheduleOf(options, environment, campaign, cause))));
  }
  return files;
}

// Returns the file that CI annotates, since the controller's source is unknown.
std::string InputFile(const TryOptions& options) {
  if (!options.config.empty()) return options.config;
  if (!options.apply.empty()) return options.apply[0];
  return options.crds.empty() ? options.command[0] : options.crds[0];
}

// Adds the real time that all executed runs spent in each phase.
void AddTimingFigures(const WorkerPool& pool, reports::Result& result) {
  const auto add = [&](const char* name, int64_t us) {
    reports::AddFigure(name, static_cast<uint64_t>(std::max<int64_t>(us, 0) / 1000), result);
  };
  reports::AddFigure("executions", pool.runs_done(), result);
  add("restore_ms", pool.timing().restore_us());
  add("start_ms", pool.timing().start_us());
  add("controller_ms", pool.timing().controller_us());
  add("overhead_ms", pool.timing().overhead_us());
}

// Prints and writes the reports, and returns the exit code.
int Report(const TryOptions& options, const Environment& environment, Search& campaign,
           const std::vector<std::string>& schedules) {
  const Environment redactor = WithSecretsOf(campaign, environment);
  reports::Result result = CampaignResult(campaign, schedules, InputFile(options), redactor);
  redactor.RedactFields(result);
  MarkShard(options, environment, campaign, result);
  SaveEvidence(result);
  for (auto* causes :
       {result.mutable_causes(), result.mutable_warnings(), result.mutable_flaky()}) {
    for (reports::CauseReport& cause : *causes) {
      if (options.allow_host_network && !cause.replay().empty())
        cause.mutable_replay()->append(" --allow-host-network");
    }
  }
  if (options.extension != nullptr) options.extension->Amend(environment, campaign, result);
  reports::Print(reports::RenderTerminal(result));
  if (options.shard.empty()) reports::PrintAnnotations(result);
  AddTimingFigures(campaign.pool(), result);
  int code = result.incomplete().empty() && result.inconclusive().empty() ? base::kExitOk
                                                                          : base::kExitIncomplete;
  if (!result.causes().empty() && !campaign.was_interrupted()) code = base::kExitFailed;
  return base::FinalExitCode(code, reports::WriteOutputs(options.outputs, result));
}

// Starts a campaign and, if the reference run succeeds, returns the result of `body`.
absl::StatusOr<int> WithCampaign(const TryOptions& options, const Environment& environment,
                                 absl::FunctionRef<absl::StatusOr<int>(Search&)> body) {
  const base::TempDirectory directory;
  if (directory.name().empty())
    return base::UsageError("cannot create a directory in /dev/shm or /tmp");
  SearchOptions settings = SearchOptionsFor(options, environment);
  RETURN_IF_ERROR(SetShardAndBudget(options, settings));
  settings.pool.directory = directory.name();
  settings.pool.interrupted = base::InstallInterruptHandler();
  const Search* running = nullptr;
  settings.pool.on_progress = [&running] { ShowProgress(*running); };
  Search campaign(std::move(settings));
  running = &campaign;
  const absl::Status status = campaign.Begin();
  ClearProgress();
  if (absl::IsCancelled(status)) {
    base::Warn("interrupted during the reference run; nothing was checked");
    return base::kExitIncomplete;
  }
  for (const auto& skipped : campaign.opened().skipped()) {
    if (skipped.unusable() && status.ok()) continue;  // The report lists it.
    base::Warn(absl::StrCat("skipped ", skipped.file(), ": ", skipped.reason()));
  }
  if (!status.ok()) {
    std::string message =
        WithSecretsOf(campaign, environment).Redact(std::string(status.message()));
    if (options.extension != nullptr) message = options.extension->Locate(message);
    // Not Warn: the message may include several lines of the controller's output.
    std::fprintf(stderr, "stopgap: %s\n", message.c_str());
    return campaign.is_inconclusive() ? Report(options, environment, campaign, {})
                                      : base::kExitUsage;
  }
  for (const std::string& limit : campaign.opened().limits()) base::Warn(limit);
  return body(campaign);
}

}  // namespace

absl::StatusOr<int> RunTry(TryOptions options) {
  ExpandExample(options);
  RETURN_IF_ERROR(reports::CheckOutputs(options.outputs, {options.table}));
  if (!options.table.empty()) RETURN_IF_ERROR(base::CheckWritableFile(options.table));
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  const Environment environment(options.environment);
  return WithCampaign(options, environment, [&](Search& campaign) -> absl::StatusOr<int> {
    campaign.Explore();
    ClearProgress();
    const int code =
        Report(options, environment, campaign, SaveSchedules(options, environment, campaign));
    return base::FinalExitCode(
        code, options.table.empty() ||
                  reports::WriteOrWarn(options.table, environment.Redact(WriteTable(campaign))));
  });
}

absl::StatusOr<int> ReplayTry(TryOptions options, engine::Path path) {
  ExpandExample(options);
  const Environment environment(options.environment);
  for (engine::PathEntry& entry : path.entries) {
    entry.step = environment.Expand(entry.step);
    entry.crash_point.label = environment.Expand(entry.crash_point.label);
  }
  return WithCampaign(options, environment, [&](Search& campaign) -> absl::StatusOr<int> {
    const absl::Status replayed = campaign.Replay(path);
    ClearProgress();
    if (!replayed.ok()) {
      return absl::Status(replayed.code(), environment.Redact(std::string(replayed.message())));
    }
    if (!campaign.results().empty()) {
      const RunResult& run = campaign.results().back();
      engine::Timeline timeline = TimelineOf(run, campaign.snapshots());
      const Environment redactor = WithSecretsOf(campaign, environment);
      redactor.RedactFields(timeline);
      reports::Print(reports::TimelineText(timeline));
      for (const std::string& line : LastOutput(run))
        std::printf("     | %s\n", redactor.Redact(line).c_str());
      std::puts("");
    }
    const int code = Report(options, environment, campaign, {});
    if (options.pause_at) RETURN_IF_ERROR(PauseAt(*options.pause_at, environment, campaign));
    return code;
  });
}

}  // namespace try_
