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
#include "google/protobuf/text_format.h"
#include "google/protobuf/util/field_mask_util.h"
#include "reports/merge.h"
#include "reports/render/colour.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"
#include "reports/result.h"
#include "try/config/campaign.h"
#include "try/oracles/json.h"
#include "try/pause.h"
#include "try/project.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/recording.h"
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

// A recording is valid only for the settings and the steps with which it was made.
std::string ContextOf(const engine::Schedule& schedule) {
  std::string text;
  for (const auto& [key, value] : schedule.options) absl::StrAppend(&text, key, "=", value, "\n");
  for (const engine::PathEntry& entry : schedule.path.entries)
    absl::StrAppend(&text, entry.step, "\n", entry.crash_point.label, "\n");
  return base::Sha256Hex(text);
}

// Escaping may double its size. Without a recording, a replay follows the labels.
void SetRecording(const std::string& text, engine::Schedule& schedule) {
  schedule.recording = text.size() < engine::kScheduleBytesMax / 3 ? text : "";
}

// Returns the schedule of a cause's history. AddFinding completes it.
std::string ScheduleOf(Search& search, const Cause& cause, const Environment& environment) {
  engine::Schedule schedule;
  schedule.scenario = config::CommandOf(search.campaign())[0];
  schedule.scenario_sha256 = base::Sha256Hex(base::ReadFile(schedule.scenario).value_or(""));
  schedule.scenario = environment.Redact(schedule.scenario);
  schedule.design = kTryDesign;
  config::Campaign campaign = search.campaign();
  // A replay shows known bugs too.
  for (int at = campaign.rules_size(); at-- > 0;) {
    const config::Rule& rule = campaign.rules(at);
    if (!rule.match().fault().empty() && rule.action() == "ignore")
      campaign.mutable_rules()->DeleteSubrange(at, 1);
  }
  for (const auto& [key, value] : config::SettingsOf(campaign))
    schedule.options.emplace_back(key, environment.Redact(value));
  const History& history = search.results()[cause.results[0]].history;
  schedule.path = PathOf(history);
  for (engine::PathEntry& entry : schedule.path.entries) {
    entry.step = environment.Redact(entry.step);
    entry.crash_point.label = environment.Redact(entry.crash_point.label);
  }
  Json recording = RecordingOf(history, search.reference(), search.pool(), search.snapshots());
  recording["context"] = ContextOf(schedule);
  SetRecording(environment.Redact(PrintJson(recording)), schedule);
  return engine::FormatSchedule(schedule);
}

// Adds a finding's description to its schedule. That of a shard is final only after `merge`.
void AddFinding(reports::CauseReport& finding) {
  absl::StatusOr<engine::ScheduleFile> file = engine::ParseSchedule(finding.schedule(), "");
  if (!file.ok()) return;
  engine::Schedule& schedule = file->schedule;
  schedule.violates = finding.title();
  if (Json recording = ParseJson(schedule.recording).value_or(Json()); recording.is_object()) {
    google::protobuf::FieldMask fields;
    google::protobuf::util::FieldMaskUtil::FromString(
        "title,id,severity,property,expected,differences,injected_faults,faults", &fields);
    reports::CauseReport summary;
    google::protobuf::util::FieldMaskUtil::MergeMessageTo(finding, fields, {}, &summary);
    std::string text;
    google::protobuf::TextFormat::PrintToString(summary, &text);
    recording["finding"] = text;
    SetRecording(PrintJson(recording), schedule);
  }
  finding.set_schedule(engine::FormatSchedule(schedule));
}

// Returns the campaign of a schedule, with the values that it inherits from this process.
absl::StatusOr<config::File> CampaignIn(const engine::ScheduleFile& file) {
  config::Settings settings = file.schedule.options;
  ASSIGN_OR_RETURN(config::File saved,
                   config::ParseSettings(settings, file.file, file.option_lines));
  const Environment environment({saved.campaign.env().begin(), saved.campaign.env().end()});
  for (auto& [key, value] : settings) value = environment.ExpandJson(value);
  ASSIGN_OR_RETURN(saved, config::ParseSettings(settings, file.file, file.option_lines));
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

  using Shortcut =
      std::function<std::optional<absl::StatusOr<Result>>(Search&, const Environment&)>;

  explicit Tester(const TryOptions& options)
      : options_(options), sample_left_(options.sample.value_or(0)) {}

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
    if (options_.sample && *options_.sample < project_.workloads().size())
      return base::UsageError("--sample: expected at least one run for each workload");
    ASSIGN_OR_RETURN(pool_, PoolOptionsFor(options_, project_));
    return absl::OkStatus();
  }

  Project& project() { return project_; }
  const std::optional<reports::Shard>& shard() const { return shard_; }

  // Executes the reference runs, and returns the result of `body`. If they fail because of invalid
  // input or an interruption, prints that and returns a result without checks.
  // If `shortcut` returns a result for the opened search, there are no reference runs.
  absl::StatusOr<Result> Test(const config::Workload& workload, Body body,
                              const Shortcut& shortcut = nullptr) {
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
    Search* running = nullptr;
    settings.announce = [&](const std::string& line) {
      ClearProgress();
      base::Warn(WithSecretsOf(*running, environment).Redact(line));
    };
    if (options_.sample) {  // An equal part of what the earlier workloads have left.
      const size_t left = project_.workloads().size() - tested_++;
      settings.sample = (sample_left_ + left - 1) / left;
    }
    settings.pool.on_progress = [&running] { ShowProgress(*running); };
    Search search(std::move(settings));
    running = &search;
    absl::Status status =
        search.was_interrupted() ? absl::CancelledError("interrupted") : search.Open();
    if (status.ok() && shortcut) {
      if (auto result = shortcut(search, environment)) return *std::move(result);
    }
    if (status.ok()) status = search.Begin();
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
    absl::StatusOr<Result> result = body(search, environment);
    sample_left_ -= std::min(sample_left_, search.planned().size());
    return result;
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
    SearchOptions settings = {.pool = pool_};
    *settings.pool.open.mutable_campaign() = campaign;
    // Reports, and so the rules that they suggest, show inherited values as ${NAME}.
    for (config::Rule& rule : *settings.pool.open.mutable_campaign()->mutable_rules()) {
      config::Match& match = *rule.mutable_match();
      for (auto* items : {match.mutable_object(), match.mutable_field(), match.mutable_fault()}) {
        for (std::string& item : *items) item = environment.Expand(item);
      }
    }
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
  size_t sample_left_;
  size_t tested_ = 0;  // Workloads.
};

// Concludes a workload's result, saves its schedules and prints its report.
void Publish(const std::string& schedule_dir, Result& result) {
  Conclude(result);
  for (reports::CauseReport* finding : reports::FindingsOf(result)) AddFinding(*finding);
  SaveFindings(schedule_dir, result);
  reports::Print(reports::RenderTerminal(result));
  if (!result.has_shard()) reports::PrintAnnotations(result);
}

// Prints the summary of several published workloads, writes the files and returns the exit code.
int Finish(const std::vector<Result>& results, const reports::OutputFiles& outputs,
           const std::vector<reports::RuleUse>& unused = {},
           const std::optional<reports::Shard>& shard = std::nullopt) {
  const int code = ExitCodeOf(results);
  if (results.size() == 1) {
    return base::FinalExitCode(
        code, results[0].checks().empty() || reports::WriteOutputs(outputs, results[0]));
  }
  Result all = CombineWorkloads(results, unused);
  reports::Print(SummaryText(results, all));
  if (shard) {
    (*all.mutable_shard() = *shard).set_interrupted(all.campaign().interrupted());
    all.mutable_workloads()->Assign(results.begin(), results.end());
  }
  return base::FinalExitCode(code, reports::WriteOutputs(outputs, all));
}

// Prints the timeline and the last output of the search's last result.
void PrintHistory(Search& search, const Environment& environment) {
  const RunResult& run = search.results().back();
  engine::Timeline timeline = TimelineOf(run, search.snapshots());
  const Environment redactor = WithSecretsOf(search, environment);
  redactor.RedactFields(timeline);
  reports::Print(reports::TimelineText(timeline));
  for (const std::string& line : LastOutput(run))
    std::printf("     | %s\n", redactor.Redact(line).c_str());
  std::puts("");
}

// Executes a schedule's recording. If every request and response is the same, so is the finding.
// Errors: as Search::Repeat.
absl::StatusOr<Result> RepeatExactly(const engine::Schedule& schedule, Search& search,
                                     const Environment& environment) {
  const Json recording = ParseJson(environment.ExpandJson(schedule.recording)).value_or(Json());
  reports::CauseReport finding;
  if (StringField(recording, "context") != ContextOf(schedule) ||
      !google::protobuf::TextFormat::ParseFromString(StringField(recording, "finding"), &finding)) {
    return absl::FailedPreconditionError("the schedule has no recording of its settings and steps");
  }
  if (!search.opened().virtual_clock())
    return absl::FailedPreconditionError("a replay in real time cannot be exact");
  RETURN_IF_ERROR(search.Repeat(recording));
  const RunResult& run = search.results()[0];
  Result result = reports::NewResult(reports::kTryCommand);
  result.set_revision(base::Revision());
  result.mutable_campaign()->set_virtual_clock(true);
  result.mutable_campaign()->add_limits("reproduced exactly");
  reports::Check& check = *result.add_checks();
  check.set_group("controller");
  check.set_name(Describe(run.history));
  check.set_status("passed");
  finding.set_number(1);
  finding.add_seen_in(check.name());
  *finding.mutable_timeline() = TimelineOf(run, search.snapshots());
  *(finding.severity() == "warning" ? result.add_warnings() : result.add_causes()) = finding;
  WithSecretsOf(search, environment).RedactFields(result);
  return result;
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
    if (is_single) {
      for (const reports::RuleUse& rule : project.UnusedRules({result})) *result.add_rules() = rule;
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
  const int code = Finish(results, options.outputs, project.UnusedRules(results), tester.shard());
  if (can_accept) RETURN_IF_ERROR(project.Accept(results, options.accept));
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
  const auto publish = [&](Result result, Search& search,
                           const Environment& environment) -> absl::StatusOr<Result> {
    if (!search.results().empty()) PrintHistory(search, environment);
    result.clear_workload();  // The schedule does not record its name.
    Publish(options.schedule_dir, result);
    code = Finish({result}, options.outputs);  // Before a pause, which lasts until Ctrl-C.
    if (pause_at && !search.results().empty())
      RETURN_IF_ERROR(PauseAt(*pause_at, environment, search));
    return result;
  };
  const auto repeat = [&](Search& search,
                          const Environment& environment) -> std::optional<absl::StatusOr<Result>> {
    absl::StatusOr<Result> result = RepeatExactly(file.schedule, search, environment);
    ClearProgress();
    if (!result.ok()) base::Warn(environment.Redact(std::string(result.status().message())));
    // A page compares the run with the reference run.
    if (!result.ok() || !options.outputs.html.empty()) return std::nullopt;
    return publish(*std::move(result), search, environment);
  };
  const auto follow = [&](Search& search,
                          const Environment& environment) -> absl::StatusOr<Result> {
    engine::Path path = file.schedule.path;
    for (engine::PathEntry& entry : path.entries) {
      entry.step = environment.Expand(entry.step);
      entry.crash_point.label = environment.Expand(entry.crash_point.label);
    }
    const absl::StatusOr<uint32_t> seeds = search.has_begun() ? search.Replay(path) : 0;
    ClearProgress();
    if (!seeds.ok()) {
      return absl::Status(seeds.status().code(),
                          environment.Redact(std::string(seeds.status().message())));
    }
    Result result = tester.Collect(search, environment, /*schedules=*/{});
    if (*seeds > 0 && search.causes().empty()) {
      result.mutable_campaign()->add_limits(
          absl::StrCat("the finding is gone with ", reports::Plural(*seeds, "seed")));
    }
    return publish(std::move(result), search, environment);
  };
  ASSIGN_OR_RETURN(const Result result,
                   tester.Test(tester.project().workloads()[0], follow, repeat));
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
