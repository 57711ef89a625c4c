#include "try/commands/publish.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "reports/render/colour.h"
#include "reports/render/details.h"
#include "reports/render/terminal.h"
#include "reports/result.h"
#include "try/results/schedule_file.h"
#include "try/results/screen.h"
#include "try/results/verdict.h"

namespace try_ {

Published Publish(std::vector<reports::Result> workloads, const PublishOptions& options) {
  const auto is_untested = [](const reports::Result& one) {
    return one.checks().empty() && !one.headline().empty();
  };
  const bool is_single = workloads.size() == 1;
  if (is_single && is_untested(workloads[0])) return {workloads[0], ExitCodeOf(workloads)};
  if (is_single)
    workloads[0].mutable_rules()->Add(options.unused_rules.begin(), options.unused_rules.end());
  for (reports::Result& workload : workloads) {
    if (!is_untested(workload)) Conclude(workload);
  }
  reports::Result all =
      is_single ? workloads[0] : CombineWorkloads(workloads, options.unused_rules);

  std::string page = options.outputs.html;
  for (reports::CauseReport* finding : reports::FindingsOf(all)) {
    AddFindingToSchedule(*finding);
    if (options.files != nullptr) continue;
    finding->clear_files();
    finding->clear_shard();
  }
  if (options.files != nullptr) {
    options.files->SaveAll(all);
    if (page.empty()) page = options.files->SavePage(all);
  }
  const std::string report = page.empty() ? "" : absl::StrCat("report: ", page, "\n");
  const std::string triggers = TriggersText(all, options.config);
  if (options.is_verbose) {
    reports::Print(absl::StrCat(triggers, WorkloadsText(workloads), UnjudgedText(all), report, "\n",
                                reports::RenderTerminal(all)));
  } else {
    const std::string coverage = reports::CoverageLine(all.campaign());
    reports::Print(absl::StrCat(FindingsText(all), triggers, WorkloadsText(workloads), coverage,
                                coverage.empty() ? "" : "\n", UnjudgedText(all),
                                OmissionsText(workloads), report, "verdict: ", all.headline(),
                                "\n"));
  }

  if (!options.shard) {
    reports::PrintAnnotations(all);
  } else if (!is_single) {
    (*all.mutable_shard() = *options.shard).set_interrupted(all.campaign().interrupted());
    all.mutable_workloads()->Assign(workloads.begin(), workloads.end());
  }
  return {all,
          base::FinalExitCode(ExitCodeOf(workloads), reports::WriteOutputs(options.outputs, all))};
}

}  // namespace try_
