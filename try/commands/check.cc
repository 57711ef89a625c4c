#include "try/commands/check.h"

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
#include "try/commands/tester.h"
#include "try/config/edit.h"
#include "try/results/diagnosis.h"
#include "try/results/evidence.h"
#include "try/results/screen.h"
#include "try/results/verdict.h"
#include "try/search/timeline.h"

namespace try_ {
namespace {

// Prints the reference run and the details of its redacted `result`.
void PrintDetails(const SearchView& search, const Output& output, const History& history,
                  const reports::Result& result) {
  reports::Print(absl::StrCat("== Workload ", result.workload(), "\n"));
  output.PrintHistory({.history = history, .differences = {}});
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
  std::vector<std::string> added = ExpectationsToConfirm(search.reference, search.session, output);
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

}  // namespace

absl::StatusOr<int> RunCheck(const CheckOptions& options) {
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.test.schedule_dir));
  ASSIGN_OR_RETURN(config::File file, LoadFile(options.test));
  Tester tester(options.test);
  tester.IncludeFailures();
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));
  const std::vector<config::Workload>& workloads = tester.project().workloads();
  if (options.pauses && workloads.size() > 1)
    return base::UsageError("--pause needs one workload; select it with --workload");
  std::vector<std::string> confirmed;  // For the current workload.
  config::Workload current;
  bool may_confirm = false;
  std::vector<PlanSummary> plans;
  Texts assumptions;
  const auto show = [&](const Reference& reference, Session& session,
                        const Output& output) -> absl::StatusOr<reports::Result> {
    Exploration preview = Unexplored(session);
    const SearchView search = {session, reference, preview};
    const bool has_worked = reference.status.ok() && reference.success.IsProven();
    if (!has_worked) PrintDiagnosis(reference, session.snapshots(), output, has_worked);
    if (may_confirm && reference.status.ok() && !has_worked) {
      ASSIGN_OR_RETURN(confirmed,
                       Confirm(search, output, tester.project().file().name, current.entry));
      if (!confirmed.empty()) return reports::Result();  // The workload is checked again.
      base::Warn("found no state to confirm; write `expect` yourself");
    }
    const History history = {WholeRun({.snapshot = session.opened().snapshot()}, *reference.run)};
    if (reference.status.ok()) {
      const Plan plan(reference, session);
      preview.selection = SelectRuns(plan, OrderAlone(plan), reference, session);
      plans.push_back(preview.selection.summary);
      if (options.test.is_verbose)
        base::Warn(current.campaign.name() + ": plan: " + plans.back().Text());
    }
    assumptions.merge(output.AssumptionsOf(reference));
    reports::Result result = tester.Collect(search, output, /*schedules=*/{});
    if (options.test.is_verbose || options.pauses) PrintDetails(search, output, history, result);
    reports::CampaignReport& campaign = *result.mutable_campaign();
    SetReadiness(preview.selection.planned.size(), result);
    if (reference.status.ok())
      campaign.set_reference_file(tester.Save(search, output, result.headline()));
    const uint32_t last = StepsOf(history, session.snapshots()).size() - 1;
    if (options.pauses)
      RETURN_IF_ERROR(PauseAt(options.pause_at.value_or(last), history, session, output));
    return result;
  };
  const auto check = [&](const config::Workload& workload, bool confirms) {
    current = workload;
    may_confirm = confirms;
    for (const std::string& one : confirmed) current.campaign.add_expect(one);
    return tester.Test(current, show);
  };
  std::vector<reports::Result> results;
  for (const config::Workload& workload : workloads) {
    confirmed.clear();
    ASSIGN_OR_RETURN(results.emplace_back(), check(workload, options.confirms));
    if (confirmed.empty()) continue;
    // The verdict is the one that `try` will reach with the new expectations.
    ASSIGN_OR_RETURN(results.back(), check(workload, /*confirms=*/false));
  }
  for (const std::string& line : CostOf(plans, /*may_shorten=*/true)) base::Warn(line);
  reports::Print(absl::StrCat(WorkloadsText(results), absl::StrJoin(assumptions, ""),
                              OmissionsText(results), "verdict: ", ReadinessText(results), "\n"));
  return ExitCodeOf(results);
}

}  // namespace try_
