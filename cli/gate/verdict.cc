#include "cli/gate/verdict.h"

#include "cli/common/command.h"
#include "reports/summarize.h"

namespace cli {

int Conclude(reports::GateReport& report) {
  // Nothing was planted in a run that somebody stopped.
  bool unreadable =
      (!report.canary().caught() && !report.interrupted()) || report.record_problems_size() > 0;
  const bool something_is_missing =
      report.vacuous_size() > 0 || report.coverage().problems_size() > 0;
  bool undecided = !report.missing_parts().empty(), stale = !report.stale().empty();
  for (const reports::KeptReport& kept : report.kept()) {
    unreadable |= kept.verdict() == "broken";
    stale |= kept.verdict() == "cannot be compared";
  }
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    unreadable |= scenario.verdict() == reports::kUnreadable;
    undecided |= scenario.verdict() == reports::kUndecided &&
                 (!reports::MayBeCut(report) || !scenario.error().empty());
  }
  // What a limit kept from being looked at may hold what is missing.
  unreadable |= something_is_missing && !undecided;
  if (unreadable) {
    report.set_verdict(reports::kUnreadable);
    return kUnreadableWindow;
  }
  if (undecided) {
    report.set_verdict(reports::kUndecided);
    return kLimitReached;
  }
  report.set_verdict(stale ? reports::kStale : reports::kReadable);
  return stale ? kStaleDocument : kAllReadable;
}

}  // namespace cli
