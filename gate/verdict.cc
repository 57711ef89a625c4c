#include "gate/verdict.h"

#include "base/command.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"

namespace gate {

int Conclude(reports::GateReport& report) {
  // An interrupted run skips the canary.
  bool unreadable = (!report.canary().caught() && !report.interrupted()) ||
                    report.record_problems_size() > 0 || report.table_problems_size() > 0;
  const bool has_coverage_gap = report.vacuous_size() > 0 || report.coverage().problems_size() > 0;
  // An interruption after the last scenario still skips checks, such as that of the table.
  bool undecided = report.interrupted();
  bool stale = !report.stale().empty();
  for (const reports::RegressionReport& regression : report.regressions()) {
    unreadable |= regression.verdict() == reports::kViolated;
    stale |= regression.verdict() == reports::kDiverged;
    undecided |= regression.verdict() == reports::kUndecided;
  }
  bool unreached = false;
  bool has_invalid_script = false;
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    has_invalid_script |= !scenario.script_errors().empty();
    unreached |= scenario.verdict() == reports::kUnreached;
    unreadable |= scenario.verdict() == reports::kUnreadable;
    undecided |= reports::IsIncomplete(scenario, report);
  }
  // Coverage gaps count only if the search was complete.
  unreached |= has_coverage_gap && !undecided;
  if (unreadable || unreached) {
    report.set_verdict(unreadable ? reports::kUnreadable : reports::kUnreached);
    return has_invalid_script && !unreadable ? base::kExitUsage : base::kExitFailed;
  }
  if (!report.holes().empty()) {
    report.set_verdict(reports::kHoles);
    return base::kExitFailed;
  }
  if (undecided) {
    report.set_verdict(reports::kUndecided);
    return base::kExitIncomplete;
  }
  if (!report.changes().empty()) {
    report.set_verdict(reports::kChanged);
    return base::kExitStale;
  }
  report.set_verdict(stale ? reports::kStale : reports::kReadable);
  return stale ? base::kExitStale : base::kExitOk;
}

}  // namespace gate
