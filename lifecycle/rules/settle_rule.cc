#include "lifecycle/rules/settle_rule.h"

namespace lifecycle::rules {

const char* RunOutcomeName(RunOutcome outcome) {
  switch (outcome) {
    case RunOutcome::kUpToDate:
      return "UpToDate";
    case RunOutcome::kApplied:
      return "Applied";
    case RunOutcome::kFailed:
      return "Failed";
    case RunOutcome::kPartial:
      return "Partial";
    case RunOutcome::kUnknown:
      break;
  }
  return "Unknown";
}

RunOutcome RunOutcomeOf(absl::string_view reported) {
  if (reported == "up-to-date") return RunOutcome::kUpToDate;
  if (reported == "applied" || reported == "dry-run") return RunOutcome::kApplied;
  if (reported == "failed") return RunOutcome::kFailed;
  if (reported == "partial") return RunOutcome::kPartial;
  return RunOutcome::kUnknown;
}

RunOutcome SettleRun(const SettleFacts& facts) {
  if (!facts.report_present) {
    // Nothing was opened, so there is no database to compare.
    if (!facts.started_nothing) return RunOutcome::kUnknown;
    return RunOutcome::kFailed;
  }
  if (IsUncertain(facts)) {
    // The uncertain flag overrides a definite outcome.
    if (!LeavesUnresolvedRun(facts.reported)) return RunOutcome::kUnknown;
    return facts.reported;
  }
  if (!facts.coordination_equal || !facts.target_equal) return RunOutcome::kUnknown;
  return facts.reported;
}

}  // namespace lifecycle::rules
