#include "try/check.h"

#include <cstdio>
#include <map>

#include "absl/algorithm/container.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/render/colour.h"
#include "reports/render/terminal.h"
#include "reports/result.h"
#include "try/config/edit.h"
#include "try/pause.h"
#include "try/results/evidence.h"
#include "try/results/verdict.h"
#include "try/search/timeline.h"
#include "try/tester.h"

namespace try_ {
namespace {

// Prints the reference run, and returns a result with only a verdict and a headline. These assume
// that there is evidence of success. Adds the plan to `plans`, if there is one.
reports::Result ShowReference(Search& search, const Environment& environment,
                              const History& history, std::vector<PlanSummary>& plans) {
  PrintHistory({.history = history, .differences = {}}, search, environment);
  std::string text;
  for (const std::string& condition : search.health().conditions)
    absl::StrAppend(&text, "condition: ", condition, "\n");
  const protocol::Observations& observed = search.attempt()->observations;
  for (const std::string& image : observed.real_images())
    absl::StrAppend(&text, "image: ", image, " runs\n");
  for (const std::string& image : observed.simulated_images())
    absl::StrAppend(&text, "image: ", image, " is simulated\n");
  if (search.campaign().has_verify()) {
    const auto& points = search.attempt()->converged;
    const auto passes = absl::c_count_if(
        points, [](const protocol::Converged& point) { return point.verify_failure().empty(); });
    absl::StrAppend(&text, "verify: passes at ", passes, " of ",
                    reports::Plural(points.size(), "convergence point"), "\n");
  }
  for (const Problem& problem : search.health().problems)
    absl::StrAppend(&text, "problem: ", problem.text, "\n");
  reports::Result result;
  result.set_workload(search.campaign().name());
  if (search.is_inconclusive()) {
    reports::SetVerdict(reports::CampaignReport::inconclusive,
                        "inconclusive; " + search.health().problems[0].text, result);
  } else if (search.has_begun()) {
    const PlanSummary& plan = plans.emplace_back(search.Preview());
    absl::StrAppend(&text, "plan: ", plan.Text(), "\n");
    for (const std::string& line : search.unplanned())
      absl::StrAppend(&text, "not planned: ", line, "\n");
    const std::string writes = reports::Plural(search.labels().size(), "write");
    reports::SetVerdict(reports::CampaignReport::passed,
                        absl::StrCat("ready; ", writes, "; ", plan.Size()), result);
  }
  const Environment redactor = WithSecretsOf(search, environment);
  redactor.RedactFields(result);
  reports::Print(redactor.Redact(text));
  std::fflush(stdout);
  return result;
}

// Adds the outcome of the samples without evidence to the project file as `expect` of the workload
// `entry`. Returns the added values; none if there is nothing to state.
absl::StatusOr<std::vector<std::string>> Confirm(Search& search, const Environment& environment,
                                                 const std::string& file_name,
                                                 const std::string& entry) {
  std::vector<std::string> added = ExpectationsToConfirm(search, environment);
  std::erase_if(added, [&](const std::string& one) {
    return absl::c_linear_search(search.campaign().expect(), one);
  });
  if (added.empty()) return added;
  // With a command and flags, there may be no file yet.
  const std::string name = file_name.empty() ? config::kDefaultFile : file_name;
  ASSIGN_OR_RETURN(const std::string text,
                   config::WithExpectations(base::ReadFile(name).value_or(""), name, entry, added));
  RETURN_IF_ERROR(base::WriteFile(name, text));
  std::string report;
  for (const Unproven& one : search.success().unproven)
    absl::StrAppend(&report, "confirmed: ", one.text, "\n");
  for (const std::string& one : added)
    absl::StrAppend(&report, "added to ", name, ": expect '", one, "'\n");
  reports::Print(WithSecretsOf(search, environment).Redact(report));
  return added;
}

// Returns whether the expectations speak for all samples without evidence.
bool CoversAll(const std::vector<std::string>& expectations, const Success& success) {
  return !expectations.empty() && absl::c_all_of(success.unproven, [&](const Unproven& sample) {
    const std::string prefix = sample.object.kind + ": ";
    return !sample.follows_final_deletion &&
           absl::c_any_of(expectations, [&](const auto& one) { return one.starts_with(prefix); });
  });
}

// Makes `result` inconclusive, and prints why. `page` is that of the saved run.
void ShowMissingEvidence(Search& search, const Environment& environment, const std::string& page,
                         reports::Result& result) {
  reports::SetVerdict(reports::CampaignReport::inconclusive,
                      absl::StrCat("inconclusive; ", reports::kNoEvidence), result);
  for (const std::string& line : MissingEvidence(search.success())) result.add_inconclusive(line);
  result.mutable_campaign()->set_reference_file(page);
  WithSecretsOf(search, environment).RedactFields(result);
  reports::Print(absl::StrCat(result.headline(), ".\n", reports::MissingEvidenceText(result)));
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
  // The first workload of a sample that lacks evidence gives the expectations, and its later ones
  // must meet them.
  std::map<std::string, std::vector<std::string>> confirmed;  // By entry.
  config::Workload current;
  std::vector<PlanSummary> plans;
  const auto show = [&](Search& search,
                        const Environment& environment) -> absl::StatusOr<reports::Result> {
    const History history = {WholeRun({.snapshot = search.opened().snapshot()}, *search.attempt())};
    reports::Result result = ShowReference(search, environment, history, plans);
    if (result.campaign().verdict() == reports::CampaignReport::passed) {
      bool is_proven = search.success().IsProven();
      if (!is_proven && options.confirms) {
        ASSIGN_OR_RETURN(const std::vector<std::string> added,
                         Confirm(search, environment, tester.project().file().name, current.entry));
        absl::c_copy(added, std::back_inserter(confirmed[current.entry]));
        is_proven = CoversAll(added, search.success());
        if (!is_proven) base::Warn("found no state to confirm; write `expect` yourself");
      }
      const std::string page =
          tester.Save(search, environment, is_proven ? result.headline() : reports::kNoEvidence);
      if (!is_proven) ShowMissingEvidence(search, environment, page, result);
      std::fflush(stdout);
    }
    const uint32_t last = StepsOf(history, search.snapshots()).size() - 1;
    if (options.pauses)
      RETURN_IF_ERROR(PauseAt(options.pause_at.value_or(last), history, environment, search));
    return result;
  };
  std::vector<reports::Result> results;
  for (const config::Workload& workload : workloads) {
    reports::Print(WorkloadHeading(workload.campaign.name(), results.empty()));
    std::fflush(stdout);
    current = workload;
    for (const std::string& one : confirmed[workload.entry]) current.campaign.add_expect(one);
    ASSIGN_OR_RETURN(results.emplace_back(), tester.Test(current, show));
  }
  std::puts("\n== Summary");
  for (const reports::Result& result : results)
    reports::Print(absl::StrCat(result.workload(), ": ", result.headline(), "\n"));
  for (const std::string& line : CostOf(plans, /*may_shorten=*/true)) reports::Print(line + "\n");
  return ExitCodeOf(results);
}

}  // namespace try_
