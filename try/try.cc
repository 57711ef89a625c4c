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
#include "base/component.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "base/temp_directory.h"
#include "reports/merge.h"
#include "reports/render/colour.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"
#include "reports/result.h"
#include "try/config/campaign.h"
#include "try/pause.h"
#include "try/project.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/replayer.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

using reports::Result;

// The `design` field of the schedules that `try` saves.
constexpr char kTryDesign[] = "try";

// Each sandbox keeps a core busy and needs several hundred megabytes.
uint32_t DefaultParallelism() {
  cpu_set_t cores;
  if (sched_getaffinity(0, sizeof(cores), &cores) != 0) return 1;
  return static_cast<uint32_t>(std::clamp(CPU_COUNT(&cores), 1, 4));
}

// Updates one line on a terminal; otherwise logs a line every 15 seconds.
void ShowProgress(const Search& search) {
  static const bool is_terminal = isatty(STDERR_FILENO) == 1;
  if (is_terminal) {
    std::fprintf(stderr, "\r\033[K%s", search.Progress().c_str());
    return;
  }
  constexpr std::chrono::seconds kEvery(15);
  static auto last = std::chrono::steady_clock::now();
  const auto now = std::chrono::steady_clock::now();
  if (now - last < kEvery) return;
  last = now;
  std::fprintf(stderr, "stopgap: %s\n", search.Progress().c_str());
}

void ClearProgress() {
  if (isatty(STDERR_FILENO) == 1) std::fputs("\r\033[K", stderr);
}

std::string ScheduleOf(const Search& search, const Cause& cause, const Environment& environment) {
  engine::Schedule schedule;
  schedule.scenario = config::CommandOf(search.campaign())[0];
  schedule.scenario_sha256 = base::Sha256Hex(base::ReadFile(schedule.scenario).value_or(""));
  schedule.scenario = environment.Redact(schedule.scenario);
  schedule.design = kTryDesign;
  config::Campaign campaign = search.campaign();
  campaign.clear_known();
  for (const auto& [key, value] : config::SettingsOf(campaign))
    schedule.options.emplace_back(key, environment.Redact(value));
  schedule.violates = environment.Redact(TitleOf(cause));
  schedule.path = PathOf(search.results()[cause.results[0]].history);
  for (engine::PathEntry& entry : schedule.path.entries) {
    entry.step = environment.Redact(entry.step);
    entry.crash_point.label = environment.Redact(entry.crash_point.label);
  }
  return engine::FormatSchedule(schedule);
}

// Returns the campaign of a schedule, with the values that it inherits from this process.
absl::StatusOr<config::File> CampaignIn(const engine::ScheduleFile& file) {
  config::Settings settings = file.schedule.options;
  ASSIGN_OR_RETURN(config::File saved,
                   config::ParseSettings(settings, file.file, file.option_lines));
  const Environment environment({saved.campaign.env().begin(), saved.campaign.env().end()});
  for (auto& [key, value] : settings) value = environment.ExpandJson(value);
  ASSIGN_OR_RETURN(saved, config::ParseSettings(settings, file.file, file.option_lines));
  saved.campaign.clear_known();
  return saved;
}

// Returns the file that CI annotates, since the controller's source is unknown.
std::string InputFile(const config::File& file, const config::Campaign& campaign) {
  if (!file.name.empty()) return file.name;
  if (!campaign.apply().empty()) return campaign.apply(0);
  return campaign.crds().empty() ? config::CommandOf(campaign)[0] : campaign.crds(0);
}

// Returns how to start sandboxes on this machine, after installing and building them if necessary.
absl::StatusOr<WorkerPoolOptions> PoolOptionsFor(const TryOptions& options,
                                                 const Project& project) {
  WorkerPoolOptions pool;
  std::string assets = base::GetEnv("KUBEBUILDER_ASSETS");
  if (assets.empty()) {
    ASSIGN_OR_RETURN(assets, base::Component("kubernetes", "./kubernetes/bin"));
  }
  pool.open.set_assets(assets);
  ASSIGN_OR_RETURN(pool.sandbox.emplace_back(), base::Component("sandbox", "./sandbox"));
  ASSIGN_OR_RETURN(*pool.open.mutable_clock(), base::Component("clock", "./clock"));
  pool.open.mutable_bundle()->Assign(project.bundle().paths.begin(), project.bundle().paths.end());
  pool.open.set_bundle_title(project.bundle().title);
  pool.open.set_allow_host_network(options.allow_host_network);
  pool.parallel = options.parallel.value_or(DefaultParallelism());
  pool.interrupted = base::InstallInterruptHandler();
  return pool;
}

// Tests the workloads of one invocation, one at a time.
class Tester {
 public:
  // Executes a search that has begun, or only its reference run if that is inconclusive.
  using Body = absl::FunctionRef<absl::StatusOr<Result>(Search&, const Environment&)>;

  explicit Tester(const TryOptions& options) : options_(options) {}

  absl::Status Prepare(config::File file) {
    RETURN_IF_ERROR(reports::CheckOutputs(options_.outputs, {options_.table, file.name}));
    if (!options_.table.empty() && !file.name.empty() &&
        base::IsSameFile(options_.table, file.name))
      return base::UsageError(file.name, ": is named twice and would be overwritten");
    if (!options_.shard.empty()) {
      ASSIGN_OR_RETURN(shard_, reports::NewShard(options_.shard));
      if (options_.outputs.json.empty())
        return base::UsageError("--shard needs --json FILE, for `stopgap merge`");
    }
    if (scratch_.name().empty()) return NoDirectory();
    ASSIGN_OR_RETURN(project_, Project::Prepare(std::move(file), options_, scratch_.name()));
    ASSIGN_OR_RETURN(pool_, PoolOptionsFor(options_, project_));
    return absl::OkStatus();
  }

  Project& project() { return project_; }
  const std::optional<reports::Shard>& shard() const { return shard_; }

  // Executes the reference runs, and returns the result of `body`. If they fail because of invalid
  // input or an interruption, prints that and returns a result without checks.
  absl::StatusOr<Result> Test(const config::Workload& workload, Body body) {
    const base::TempDirectory directory;
    if (directory.name().empty()) return NoDirectory();
    const auto& entries = workload.campaign.env();
    const Environment environment({entries.begin(), entries.end()});
    for (const std::string& entry : entries) {
      if (!environment.variables().contains(entry.substr(0, entry.find('='))))
        base::Warn("env: cannot inherit " + entry + ", because it is not set");
    }
    SearchOptions settings = SearchOptionsFor(workload.campaign, environment);
    settings.pool.directory = directory.name();
    const Search* running = nullptr;
    settings.pool.on_progress = [&running] { ShowProgress(*running); };
    Search search(std::move(settings));
    running = &search;
    const absl::Status status =
        search.was_interrupted() ? absl::CancelledError("interrupted") : search.Begin();
    ClearProgress();
    Result untested = reports::NewResult(reports::kTryCommand);
    untested.set_workload(workload.campaign.name());
    if (absl::IsCancelled(status)) {
      untested.set_verdict("undecided");
      untested.set_headline("interrupted; nothing was checked");
      untested.mutable_campaign()->set_interrupted(true);
      base::Warn(untested.headline());
      return untested;
    }
    for (const auto& skipped : search.opened().skipped()) {
      if (skipped.unusable() && status.ok()) continue;  // The report lists it.
      base::Warn(absl::StrCat("skipped ", skipped.file(), ": ", skipped.reason()));
    }
    if (!status.ok()) {
      const std::string message =
          WithSecretsOf(search, environment).Redact(std::string(status.message()));
      // Not Warn: the message may include several lines of the controller's output.
      std::fprintf(stderr, "stopgap: %s\n",
                   project_.file().Locate(workload.entry, message).c_str());
      untested.set_headline(message.substr(0, message.find('\n')));
      if (!search.is_inconclusive()) return untested;
    } else {
      for (const std::string& limit : search.opened().limits()) base::Warn(limit);
      if (workload.campaign.has_horizon() && !search.opened().virtual_clock()) {
        base::Warn("horizon has no effect in real time; real-horizon is " +
                   workload.campaign.real_horizon());
      }
    }
    return body(search, environment);
  }

  // Returns the redacted result of a search, not yet concluded.
  Result Collect(Search& search, const Environment& environment,
                 const std::vector<std::string>& schedules) const {
    const Environment redactor = WithSecretsOf(search, environment);
    Result result =
        ResultOf(search, schedules, InputFile(project_.file(), search.campaign()), redactor);
    redactor.RedactFields(result);
    result.set_workload(search.campaign().name());
    if (shard_) DescribeShard(search, environment, *result.mutable_shard() = *shard_);
    return result;
  }

 private:
  static absl::Status NoDirectory() {
    return base::UsageError("cannot create a directory in /dev/shm or /tmp");
  }

  SearchOptions SearchOptionsFor(const config::Campaign& campaign,
                                 const Environment& environment) const {
    SearchOptions settings = {.pool = pool_, .known = project_.Known(environment)};
    *settings.pool.open.mutable_campaign() = campaign;
    settings.pool.open.mutable_environment()->insert(environment.variables().begin(),
                                                     environment.variables().end());
    if (shard_) settings.shard = {shard_->number(), shard_->count()};
    settings.is_out_of_time = [start = std::chrono::steady_clock::now(),
                               budget = options_.time_budget] {
      return absl::FromChrono(std::chrono::steady_clock::now() - start) >= budget;
    };
    return settings;
  }

  const TryOptions& options_;
  const base::TempDirectory scratch_;
  std::optional<reports::Shard> shard_;
  Project project_;
  WorkerPoolOptions pool_;
};

// Concludes a workload's result, saves its schedules and prints its report.
void Publish(const std::string& schedule_dir, Result& result) {
  Conclude(result);
  SaveFindings(schedule_dir, result);
  reports::Print(reports::RenderTerminal(result));
  if (!result.has_shard()) reports::PrintAnnotations(result);
}

// Prints the summary of several published workloads, writes the files and returns the exit code.
int Finish(const std::vector<Result>& results, const reports::OutputFiles& outputs,
           const std::vector<reports::KnownReport>& gone = {},
           const std::optional<reports::Shard>& shard = std::nullopt) {
  const int code = ExitCodeOf(results);
  if (results.size() == 1) {
    return base::FinalExitCode(
        code, results[0].checks().empty() || reports::WriteOutputs(outputs, results[0]));
  }
  Result all = CombineWorkloads(results, gone);
  reports::Print(SummaryText(results, all));
  if (shard) {
    (*all.mutable_shard() = *shard).set_interrupted(all.campaign().interrupted());
    all.mutable_workloads()->Assign(results.begin(), results.end());
  }
  return base::FinalExitCode(code, reports::WriteOutputs(outputs, all));
}

}  // namespace

absl::StatusOr<int> RunTry(const TryOptions& options) {
  if (!options.table.empty()) RETURN_IF_ERROR(base::CheckWritableFile(options.table));
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  ASSIGN_OR_RETURN(config::File file, LoadFile(options));
  const bool can_accept = !file.name.empty() && options.example.empty();
  if (!can_accept && !options.accept.empty())
    return base::UsageError("--accept needs a project file; write one with `stopgap init`");
  Tester tester(options);
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));
  Project& project = tester.project();
  const bool is_single = project.workloads().size() == 1;
  bool has_tables = true;

  const auto explore = [&](Search& search, const Environment& environment) {
    std::vector<std::string> schedules;
    if (search.has_begun()) search.Explore();
    ClearProgress();
    for (const Cause& cause : search.causes())
      schedules.push_back(ScheduleOf(search, cause, environment));
    Result result = tester.Collect(search, environment, schedules);
    project.ReportKnown(search, environment, result);
    if (is_single) {
      for (const reports::KnownReport& gone : project.Gone({result})) *result.add_known() = gone;
    }
    Publish(options.schedule_dir, result);
    if (std::filesystem::path table = options.table; !table.empty() && search.has_begun()) {
      if (!is_single) table.replace_extension(result.workload() + table.extension().string());
      has_tables &= reports::WriteOrWarn(table, environment.Redact(WriteTable(search)));
    }
    return result;
  };
  std::vector<Result> results;
  for (const config::Workload& workload : project.workloads()) {
    if (!is_single) reports::Print(WorkloadHeading(workload.campaign.name(), results.empty()));
    std::fflush(stdout);
    ASSIGN_OR_RETURN(Result result, tester.Test(workload, explore));
    results.push_back(std::move(result));
  }
  const int code = Finish(results, options.outputs, project.Gone(results), tester.shard());
  if (can_accept) RETURN_IF_ERROR(project.Accept(options.accept));
  return base::FinalExitCode(code, has_tables);
}

bool IsTrySchedule(const engine::Schedule& schedule) { return schedule.design == kTryDesign; }

absl::StatusOr<int> ReplayTry(const engine::ScheduleFile& file, const TryOptions& options,
                              std::optional<uint32_t> pause_at) {
  if (file.schedule.path.entries.empty()) return base::UsageError(file.file, ": has no steps");
  ASSIGN_OR_RETURN(config::File settings, CampaignIn(file));
  Tester tester(options);
  RETURN_IF_ERROR(tester.Prepare(std::move(settings)));
  std::optional<int> code;

  const auto replay = [&](Search& search,
                          const Environment& environment) -> absl::StatusOr<Result> {
    engine::Path path = file.schedule.path;
    for (engine::PathEntry& entry : path.entries) {
      entry.step = environment.Expand(entry.step);
      entry.crash_point.label = environment.Expand(entry.crash_point.label);
    }
    const absl::Status replayed = search.has_begun() ? search.Replay(path) : absl::OkStatus();
    ClearProgress();
    if (!replayed.ok())
      return absl::Status(replayed.code(), environment.Redact(std::string(replayed.message())));
    if (!search.results().empty()) {
      const RunResult& run = search.results().back();
      engine::Timeline timeline = TimelineOf(run, search.snapshots());
      const Environment redactor = WithSecretsOf(search, environment);
      redactor.RedactFields(timeline);
      reports::Print(reports::TimelineText(timeline));
      for (const std::string& line : LastOutput(run))
        std::printf("     | %s\n", redactor.Redact(line).c_str());
      std::puts("");
    }
    Result result = tester.Collect(search, environment, /*schedules=*/{});
    result.clear_workload();  // The schedule does not record its name.
    Publish(options.schedule_dir, result);
    code = Finish({result}, options.outputs);  // Before a pause, which lasts until Ctrl-C.
    if (pause_at && search.has_begun()) RETURN_IF_ERROR(PauseAt(*pause_at, environment, search));
    return result;
  };
  ASSIGN_OR_RETURN(const Result result, tester.Test(tester.project().workloads()[0], replay));
  return code.value_or(ExitCodeOf({result}));
}

int FinishMerged(const reports::MergeOptions& options, Result merged) {
  std::vector<Result> results(merged.workloads().begin(), merged.workloads().end());
  if (results.empty()) results.push_back(std::move(merged));
  for (Result& result : results) {
    if (results.size() > 1)
      reports::Print(WorkloadHeading(result.workload(), &result == &results[0]));
    RegroupFindings(result);
    Publish(options.schedule_dir, result);
  }
  return Finish(results, options.outputs);
}

}  // namespace try_
