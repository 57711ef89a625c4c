#include "try/check.h"

#include <cstdio>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/render/colour.h"
#include "reports/result.h"
#include "try/pause.h"
#include "try/results/evidence.h"
#include "try/results/verdict.h"
#include "try/search/timeline.h"
#include "try/tester.h"

namespace try_ {
namespace {

// Prints the reference run, and returns a result with only a verdict and a headline.
reports::Result ShowReference(Search& search, const Environment& environment,
                              const History& history) {
  PrintHistory({.history = history, .differences = {}}, search, environment);
  std::string text;
  for (const std::string& condition : search.health().conditions)
    absl::StrAppend(&text, "condition: ", condition, "\n");
  if (search.campaign().expect().empty()) {
    for (const std::string& line : search.health().unstated)
      absl::StrAppend(&text, "unchecked: ", line, "; add `expect` to state its result\n");
  }
  for (const Problem& problem : search.health().problems)
    absl::StrAppend(&text, "problem: ", problem.text, "\n");
  reports::Result result;
  result.set_workload(search.campaign().name());
  if (search.is_inconclusive()) {
    reports::SetVerdict(reports::CampaignReport::inconclusive,
                        "inconclusive; " + search.health().problems[0].text, result);
  } else if (search.has_begun()) {
    const PlanSummary plan = search.Preview();
    absl::StrAppend(&text, "plan: ", plan.Text(), "\n");
    const std::string writes = reports::Plural(search.labels().size(), "write");
    reports::SetVerdict(reports::CampaignReport::passed,
                        absl::StrCat("ready; ", writes, "; ", plan.size), result);
  }
  const Environment redactor = WithSecretsOf(search, environment);
  redactor.RedactFields(result);
  reports::Print(redactor.Redact(text));
  std::fflush(stdout);
  return result;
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
  const auto show = [&](Search& search,
                        const Environment& environment) -> absl::StatusOr<reports::Result> {
    const History history = {WholeRun({.snapshot = search.opened().snapshot()}, *search.attempt())};
    const reports::Result result = ShowReference(search, environment, history);
    if (result.campaign().verdict() == reports::CampaignReport::passed)
      tester.Save(search, environment, result.headline());
    const uint32_t last = StepsOf(history, search.snapshots()).size() - 1;
    if (options.pauses)
      RETURN_IF_ERROR(PauseAt(options.pause_at.value_or(last), history, environment, search));
    return result;
  };
  std::vector<reports::Result> results;
  for (const config::Workload& workload : workloads) {
    reports::Print(WorkloadHeading(workload.campaign.name(), results.empty()));
    std::fflush(stdout);
    ASSIGN_OR_RETURN(results.emplace_back(), tester.Test(workload, show));
  }
  std::puts("\n== Summary");
  for (const reports::Result& result : results)
    reports::Print(absl::StrCat(result.workload(), ": ", result.headline(), "\n"));
  return ExitCodeOf(results);
}

}  // namespace try_
