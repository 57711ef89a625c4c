#include "gate/shallow.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace gate {

bool SearchShallowly(ExploreRequest request, reports::GateReport& report) {
  request.options.state_budget = kQuickStates;
  request.options.merge_checks_max = 0;
  request.by_rank = true;
  request.observe_table = false;
  request.units = "scenarios in the shallow search";
  std::vector<reports::ScenarioReport> found = ExploreAll(request);
  if (!request.IsInterrupted())
    std::erase_if(found, [](const auto& scenario) { return scenario.violations().empty(); });
  if (found.empty()) return false;
  for (reports::ScenarioReport& scenario : found) *report.add_scenarios() = std::move(scenario);
  report.set_regressions_skipped(static_cast<uint32_t>(report.regressions_size()));
  report.clear_regressions();
  report.set_whole(false);
  return true;
}

}  // namespace gate
