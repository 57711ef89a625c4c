#include "try/try.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include "base/command.h"
#include "base/files.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "google/protobuf/text_format.h"
#include "google/protobuf/util/field_mask_util.h"
#include "reports/merge.h"
#include "reports/render/colour.h"
#include "reports/render/terminal.h"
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
#include "try/tester.h"

namespace try_ {
namespace {

using reports::Result;

// The `design` field of the schedules that `try` saves.
constexpr char kTryDesign[] = "try";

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
    if (!search.results().empty()) PrintHistory(search.results().back(), search, environment);
    result.clear_workload();  // The schedule does not record its name.
    Publish(options.schedule_dir, result);
    code = Finish({result}, options.outputs);  // Before a pause, which lasts until Ctrl-C.
    if (pause_at && !search.results().empty())
      RETURN_IF_ERROR(PauseAt(*pause_at, search.results().back().history, environment, search));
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
