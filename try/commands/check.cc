#include "try/commands/check.h"

#include <algorithm>
#include <cstdio>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/render/colour.h"
#include "reports/render/details.h"
#include "reports/result.h"
#include "try/commands/pause.h"
#include "try/commands/table.h"
#include "try/commands/tester.h"
#include "try/config/edit.h"
#include "try/results/diagnosis.h"
#include "try/results/evidence.h"
#include "try/results/premises.h"
#include "try/results/screen.h"
#include "try/results/verdict.h"
#include "try/search/executor.h"
#include "try/search/selectors.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

// Prints the reference run and the details of its redacted `result`.
void PrintDetails(const SearchView& search, const Output& output, const RunRecord& reference,
                  const reports::Result& result) {
  reports::Print(absl::StrCat("== Workload ", result.workload(), "\n"));
  const RunResult run = {.run = &reference, .differences = {}};
  output.PrintHistory(run, LastOutput(run));
  std::string text;
  for (const std::string& line : reports::NoticesOf(result)) absl::StrAppend(&text, line, "\n");
  const protocol::Observations& observed = search.reference.run->observations;
  for (const std::string& image : observed.real_images())
    absl::StrAppend(&text, "image: ", image, " runs\n");
  for (const std::string& image : observed.simulated_images())
    absl::StrAppend(&text, "image: ", image, " is simulated\n");
  if (search.session.campaign().has_verify()) {
    const auto& points = search.reference.run->converged;
    const auto passes = absl::c_count_if(
        points, [](const protocol::Converged& point) { return point.verify_failure().empty(); });
    absl::StrAppend(&text, "verify: passes at ", passes, " of ",
                    reports::Plural(points.size(), "convergence point"), "\n");
  }
  output.Print(text + "\n");
  std::fflush(stdout);
}

// Adds the outcome of the samples without evidence to the project file as `expect` of the workload
// `entry`. Returns the added values; none if there is nothing to state.
absl::StatusOr<std::vector<std::string>> Confirm(const SearchView& search, const Output& output,
                                                 const std::string& file_name,
                                                 const std::string& entry) {
  std::vector<std::string> added = ExpectationsToConfirm(search.reference, search.session);
  std::erase_if(added, [&](const std::string& one) {
    return absl::c_linear_search(search.session.campaign().expect(), one);
  });
  if (added.empty()) return added;
  // With a command and flags, there may be no file yet.
  const std::string name = file_name.empty() ? config::kDefaultFile : file_name;
  ASSIGN_OR_RETURN(const std::string text,
                   config::WithExpectations(base::ReadFile(name).value_or(""), name, entry, added));
  RETURN_IF_ERROR(base::WriteFile(name, text));
  std::string report;
  for (const Unproven& one : search.reference.success.unproven)
    absl::StrAppend(&report, one.text, "\n");
  for (const std::string& one : added)
    absl::StrAppend(&report, "added to ", name, ": expect '", one, "'\n");
  output.Print(report);
  return added;
}

// `planned` is the number of runs in the workload's plan.
void SetReadiness(size_t planned, reports::Result& result) {
  if (!result.causes().empty()) {
    reports::SetVerdict(reports::CampaignReport::failed,
                        reports::Plural(result.causes_size(), "bug") + " without any fault",
                        result);
    return;
  }
  if (result.inconclusive().empty()) {
    reports::SetVerdict(reports::CampaignReport::passed,
                        "ready for " + reports::Plural(planned, "run"), result);
    return;
  }
  const char* reason =
      result.campaign().lacks_evidence() ? reports::kNoEvidence : "the reference run has a problem";
  reports::SetVerdict(reports::CampaignReport::inconclusive, absl::StrCat("inconclusive; ", reason),
                      result);
}

std::string ReadinessText(const std::vector<reports::Result>& results) {
  if (results.size() == 1) return results[0].headline();
  const size_t ready = absl::c_count_if(results, [](const reports::Result& one) {
    return one.campaign().verdict() == reports::CampaignReport::passed;
  });
  return absl::StrCat("ready in ", ready, " of ", results.size(), " workloads");
}

// Returns a line for each invariant whose subject no workload's reference run has.
std::string VacuousText(const std::vector<reports::Result>& results) {
  reports::CampaignReport all;
  for (const reports::Result& one : results)
    all.mutable_premises()->MergeFrom(one.campaign().premises());
  FoldPremises(all);
  std::string text;
  for (const std::string& line : VacuousInvariantsIn(all, "a run without faults"))
    absl::StrAppend(&text, line, "\n");
  return text;
}

// Returns the next step after a finding about an invariant, or "" if there is none.
std::string AdviceOnViolations(const RunRecord& run, const reports::Result& result) {
  const auto violates = [](const auto& moment) { return !moment.violations().empty(); };
  const bool lasts = std::ranges::any_of(run.converged, violates);
  if (result.causes().empty() || (!lasts && std::ranges::none_of(run.writes, violates))) return "";
  return absl::StrCat(
      lasts ? "" : "If an invariant must hold only at the end, move it to converged-invariant.\n",
      "`stopgap try` saves a schedule for each finding.\n\n");
}

// What `check` has learnt about the workloads so far.
struct Preview {
  std::vector<PlanSummary> plans;
  Texts assumptions;
  FocusUse focus;
};

// Plans and describes a trial whose reference run has ended, and pauses it if that is asked for.
absl::StatusOr<reports::Result> Show(Trial& trial, const CheckOptions& options, Tester& tester,
                                     Preview& preview) {
  const Reference& reference = trial.reference;
  Session& session = trial.session;
  Exploration exploration = Unexplored(session);
  const SearchView search = {session, reference, exploration};
  if (reference.status.ok()) {
    exploration = ReplayTriggers(reference, session);  // It has none, but judges the reference run.
    ClearProgress();
    const Plan plan(reference, session);
    exploration.selection = SelectRuns(plan, OrderAlone(plan), reference, session);
    preview.plans.push_back(exploration.selection.summary);
    if (options.test.is_verbose)
      base::Warn(session.campaign().name() + ": plan: " + preview.plans.back().Text());
  }
  preview.assumptions.merge(trial.output.AssumptionsOf(reference));
  reports::Result result = tester.Collect(search);
  if (options.test.is_verbose || options.pauses)
    PrintDetails(search, trial.output, *reference.run, result);
  reports::Print(FindingsText(result) + AdviceOnViolations(*reference.run, result));
  SetReadiness(exploration.selection.planned.size(), result);
  if (reference.status.ok())
    result.mutable_campaign()->set_reference_file(tester.Save(search, result.headline()));
  const uint32_t last = StepsOf(*reference.run, session.snapshots()).size() - 1;
  if (options.pauses)
    RETURN_IF_ERROR(
        PauseAt(options.pause_at.value_or(last), *reference.run, session, trial.output));
  return trial.untested.value_or(result);
}

absl::StatusOr<reports::Result> CheckWorkload(config::Workload workload, CheckOptions options,
                                              Tester& tester, Preview& preview) {
  ASSIGN_OR_RETURN(std::unique_ptr<Trial> trial, tester.Open(workload));
  tester.RunReference(*trial);
  const Reference& reference = trial->reference;
  preview.focus.Add(workload.campaign, reference.targets);
  if (reference.run == nullptr || absl::IsCancelled(reference.status))
    return trial->untested.value();
  const bool has_worked = reference.status.ok() && reference.success.IsProven();
  if (!has_worked) PrintDiagnosis(reference, trial->session.snapshots(), trial->output, has_worked);
  if (options.confirms && reference.status.ok() && !has_worked) {
    ASSIGN_OR_RETURN(const std::vector<std::string> confirmed,
                     Confirm({trial->session, reference, Exploration()}, trial->output,
                             tester.project().file().name, workload.entry));
    if (!confirmed.empty()) {  // The verdict is the one that `try` will reach with them.
      trial.reset();
      for (const std::string& one : confirmed) workload.campaign.add_expect(one);
      options.confirms = false;
      return CheckWorkload(workload, options, tester, preview);
    }
    base::Warn("found no state to confirm; write `expect` yourself");
  }
  return Show(*trial, options, tester, preview);
}

}  // namespace

absl::StatusOr<int> RunCheck(const CheckOptions& options) {
  if (!options.test.example.empty() && (options.confirms || !options.test.config.empty()))
    return base::UsageError("--example excludes --config and --confirm");
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.test.schedule_dir));
  ASSIGN_OR_RETURN(config::File file, LoadFile(options.test));
  Tester tester(options.test);
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));
  if (!options.writes.empty()) return ReplayWrites(options, tester);
  const std::vector<config::Workload>& workloads = tester.project().workloads();
  if (options.pauses && workloads.size() > 1)
    return base::UsageError("--pause needs one workload; select it with --workload");
  Preview preview;
  std::vector<reports::Result> results;
  for (const config::Workload& workload : workloads) {
    ASSIGN_OR_RETURN(results.emplace_back(), CheckWorkload(workload, options, tester, preview));
  }
  RETURN_IF_ERROR(preview.focus.Check(tester.project().omits_workloads(), options.test.flags));
  for (const std::string& line : CostOf(preview.plans, /*may_shorten=*/true)) base::Warn(line);
  reports::Print(absl::StrCat(WorkloadsText(results), absl::StrJoin(preview.assumptions, ""),
                              OmissionsText(results), VacuousText(results),
                              "verdict: ", ReadinessText(results), "\n"));
  return ExitCodeOf(results);
}

}  // namespace try_
