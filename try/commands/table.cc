#include "try/commands/table.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <ranges>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/files.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "reports/merge.h"
#include "reports/render/colour.h"
#include "reports/render/write_table.h"
#include "reports/result.h"
#include "try/commands/publish.h"
#include "try/faults/selection.h"
#include "try/results/schedule_file.h"
#include "try/results/verdict.h"
#include "try/table/drift.h"
#include "try/table/layout.h"

namespace try_ {
namespace {

using reports::CampaignReport;
using reports::Result;
using reports::TableDraft;

bool HasDefaultSeed(const config::Campaign& campaign) {
  return campaign.seed() == config::Campaign().seed();
}

// Only the file's `faults` count, so that --faults does not change the table.
bool LosesResponses(const config::Campaign& campaign, const TryOptions& options) {
  const auto of_file =
      campaign.faults() | std::views::take(campaign.faults_size() - options.flags.faults_size());
  return IsSelected(kLostResponse, {.faults = std::ranges::to<std::vector>(of_file)});
}

void SetReplayCommand(const config::Campaign& campaign, const TryOptions& options,
                      TableDraft& draft) {
  std::vector<std::string> words = {base::Program(), "check", "--workload=" + campaign.name()};
  for (const std::string& item : options.flags.focus()) words.push_back("--focus=" + item);
  if (options.flags.has_horizon()) words.push_back("--horizon=" + options.flags.horizon());
  if (options.allow_host_network) words.emplace_back("--allow-host-network");
  draft.set_command_start(base::ShellCommand(words));
  schedule::Schedule schedule;
  *schedule.mutable_campaign() = campaign;
  *schedule.mutable_arguments() = ArgumentsOf(options);
  draft.set_command_end(ReplayArgumentsOf(schedule));
}

bool CanInjectFaults(const Trial& trial) {
  return !trial.untested && trial.reference.status.ok() && trial.reference.permits_faults;
}

// A reader of the checks alone, as in JUnit, must see it too.
void FailTable(reports::Check::Status status, const std::string& summary,
               const std::string& details, Result& all) {
  const bool has_changed = status == reports::Check::changed;
  reports::Check& check = *all.add_checks();
  check.set_group(reports::kControllerGroup);
  check.set_name("the table of durable writes is up to date");
  check.set_status(status);
  check.set_message(summary + details);
  *(has_changed ? all.add_problems() : all.add_incomplete()) = check.message();
  if (all.campaign().verdict() != CampaignReport::passed) {
    absl::StrAppend(all.mutable_headline(), "; ", summary);
    return;
  }
  reports::SetVerdict(has_changed ? CampaignReport::changed : CampaignReport::undecided,
                      absl::StrCat(summary, "; ", all.headline()), all);
}

// Returns a line for the terminal if the table is up to date.
std::string CompareWithFile(const TableDraft& settings, Result& all) {
  const std::string& file = settings.table_file();
  const Drift drift = DriftBetween(settings.checked_in(), reports::MarkdownWriteTable(all.table()),
                                   settings.omits_workloads());
  if (drift.empty()) return absl::StrCat("table: ", file, " is up to date\n");
  const std::string flag = base::ShellCommand({"--table=" + file});
  if (settings.has_checked_in()) {
    FailTable(
        reports::Check::changed, absl::StrCat("the table ", file, " has changed"),
        absl::StrCat(":\n", DriftText(drift), "If that is intended, add ", flag, " to rewrite it."),
        all);
  } else {
    FailTable(reports::Check::changed, absl::StrCat("the table ", file, " does not exist"),
              absl::StrCat("; add ", flag, " to write it."), all);
  }
  return "";
}

void PrintRun(const RunResult& run, const Output& output) {
  output.Print(absl::StrCat("== ", Describe(run.run->request), "\n"));
  output.PrintHistory(run, {});
}

}  // namespace

absl::Status CheckTableFile(const std::string& file) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error) ||
      MayReplace(base::ReadFile(file).value_or("?")))
    return absl::OkStatus();
  return base::UsageError(file, ": refusing to overwrite a file that is not a table of `try`");
}

absl::StatusOr<TableMaker> TableMaker::Prepare(const TryOptions& options, Tester& tester) {
  TableMaker maker(options, tester);
  const Project& project = tester.project();
  const std::string &file = project.file().campaign.table(), &output = options.outputs.table;
  RETURN_IF_ERROR(CheckTableFile(output));
  maker.is_wanted_ = !output.empty();
  if (file.empty()) return maker;
  reports::OutputFiles reports = options.outputs;
  reports.table.clear();
  RETURN_IF_ERROR(reports::CheckOutputs(reports, {file}));
  const bool is_narrowed = !options.flags.focus().empty();
  if (!output.empty() && base::IsSameFile(file, output) &&
      (is_narrowed || project.omits_workloads()))
    return base::UsageError(
        file, " is the project's table, so rewrite it without --workload and --focus");
  if (is_narrowed || options.walks) {
    maker.reason_to_skip_ = is_narrowed ? "--focus" : "--swarm";
    return maker;
  }
  maker.is_wanted_ = true;
  maker.settings_.set_table_file(file);
  maker.settings_.set_omits_workloads(project.omits_workloads());
  if (std::error_code error; std::filesystem::exists(file, error)) {
    ASSIGN_OR_RETURN(*maker.settings_.mutable_checked_in(), base::ReadFile(file));
  }
  return maker;
}

absl::Status TableMaker::RunWithDefaultSeed(const config::Workload& workload) {
  if (!is_wanted_ || HasDefaultSeed(workload.campaign)) return absl::OkStatus();
  config::Workload usual = workload;
  usual.campaign.clear_seed();
  ASSIGN_OR_RETURN(const std::unique_ptr<Trial> trial,
                   tester_->Open(usual, {}, /*announces_bugs=*/false));
  tester_->RunReference(*trial);
  if (!CanInjectFaults(*trial)) return absl::OkStatus();
  const TableRuns runs(trial->reference, trial->session, LosesResponses(usual.campaign, *options_));
  TableDraft& draft = separate_[usual.campaign.name()] =
      runs.DraftOf(ExecuteOnly(runs.Requests(), trial->reference, trial->session));
  trial->output.Redact(draft);
  ClearProgress();
  return absl::OkStatus();
}

void TableMaker::Require(Trial& trial, Plan& plan) const {
  const config::Campaign& campaign = trial.session.campaign();
  if (!is_wanted_ || !HasDefaultSeed(campaign) || !CanInjectFaults(trial)) return;
  trial.table.emplace(trial.reference, trial.session, LosesResponses(campaign, *options_));
  plan.Require(trial.table->Requests());
}

void TableMaker::AddDraft(const Trial& trial, const Exploration& exploration,
                          Result& result) const {
  const config::Campaign& campaign = trial.session.campaign();
  if (!reason_to_skip_.empty())
    result.mutable_campaign()->add_limits("the table is not compared with " + reason_to_skip_);
  if (!is_wanted_) return;
  TableDraft& draft = *result.mutable_campaign()->mutable_table_draft();
  if (trial.table) {
    draft = trial.table->DraftOf(exploration);
    trial.output.Redact(draft);
  } else if (separate_.contains(campaign.name())) {
    draft = separate_.at(campaign.name());
  }
  if (result.has_shard()) {
    const std::string writes = absl::StrJoin(
        draft.writes(), "\n", [](std::string* text, const auto& one) { *text += one.name(); });
    reports::AddInput("table", base::Sha256Hex(writes + settings_.checked_in()),
                      *result.mutable_shard());
  }
  draft.MergeFrom(settings_);
  SetReplayCommand(campaign, *options_, draft);
}

std::string ConcludeTable(const std::vector<Result>& workloads, const std::string& output,
                          Result& all) {
  std::vector<NamedDraft> drafts;
  for (const Result& workload : workloads) {
    if (workload.campaign().has_table_draft())
      drafts.emplace_back(workload.workload(), workload.campaign().table_draft());
  }
  if (all.has_campaign()) all.mutable_campaign()->clear_table_draft();
  if (drafts.empty()) return "";
  // A controller without a named write has no table, as has one whose reference run has failed.
  const auto has_writes = [](const NamedDraft& one) { return !one.second.writes().empty(); };
  const bool has_all = drafts.size() == workloads.size() && std::ranges::all_of(drafts, has_writes);
  const bool is_complete = has_all && std::ranges::all_of(drafts | std::views::values, IsComplete);
  const TableDraft& settings = drafts[0].second;
  const bool is_checked_in = !settings.table_file().empty();
  const bool rewrites =
      is_checked_in && !output.empty() && base::IsSameFile(settings.table_file(), output);
  if (is_complete || (has_all && !rewrites)) *all.mutable_table() = TableOf(drafts);
  const std::string written =
      output.empty() || !all.has_table() ? "" : absl::StrCat("table: ", output, "\n");
  if (!is_complete) {
    FailTable(reports::Check::incomplete, "the table lacks some of its runs", "", all);
    return written;
  }
  return is_checked_in && !rewrites ? CompareWithFile(settings, all) + written : written;
}

absl::StatusOr<int> ReplayWrites(const CheckOptions& options, Tester& tester) {
  if (tester.project().workloads().size() > 1)
    return base::UsageError("--write needs one workload; select it with --workload");
  config::Workload workload = tester.project().workloads().at(0);
  workload.campaign.clear_seed();
  ASSIGN_OR_RETURN(const std::unique_ptr<Trial> trial,
                   tester.Open(workload, {}, /*announces_bugs=*/false));
  tester.RunReference(*trial);
  if (!CanInjectFaults(*trial))
    return trial->untested ? ExitCodeOf({*trial->untested}) : base::kExitIncomplete;
  const TableRuns table(trial->reference, trial->session,
                        LosesResponses(workload.campaign, options.test));
  std::vector<RunRequest> requests;
  for (const uint32_t number : options.writes) {
    const size_t before = requests.size();
    for (const TableRuns::Run& run : table.runs()) {
      if (run.write + 1 == number) requests.push_back(run.request);
    }
    if (requests.size() > before) continue;
    return base::UsageError(
        "--write ", number, ": ",
        number > table.writes().size()
            ? "the workload has " + reports::Plural(table.writes().size(), "write")
            : "that write is outside `focus`");
  }
  const Exploration found = ExecuteOnly(requests, trial->reference, trial->session);
  ClearProgress();
  for (const RunResult& run : found.results) {
    if (!run.position.empty()) PrintRun(run, trial->output);
  }
  TableDraft draft = table.DraftOf(found);
  trial->output.Redact(draft);
  reports::Print(reports::MarkdownWriteRows(RowsOfWrites(draft, options.writes)));
  const auto has_bug = [](const RunResult& run) { return HasError(run.differences); };
  if (std::ranges::any_of(found.results, has_bug)) return base::kExitFailed;
  const auto has_text = [](const TableDraft::Recovery& one) { return !one.text().empty(); };
  return std::ranges::count_if(draft.recoveries(), has_text) == std::ssize(requests)
             ? base::kExitOk
             : base::kExitIncomplete;
}

}  // namespace try_
