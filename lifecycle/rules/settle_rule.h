// Derives the outcome of a migration Apply, and the next phase, from the run's report.
//
// A report for the wrong database yields Unknown. A Partial or Unknown report blocks the migration
// in any case, so it is accepted for any database.
//
// See: read-a-migration-run, account-for-a-migration-run, lifecycle/api/frame.proto.

#ifndef LIFECYCLE_RULES_SETTLE_RULE_H_
#define LIFECYCLE_RULES_SETTLE_RULE_H_

#include "absl/strings/string_view.h"

namespace lifecycle::rules {

enum class RunOutcome { kUpToDate, kApplied, kFailed, kPartial, kUnknown };

// Returns the value used in status.lastRun.outcome.
const char* RunOutcomeName(RunOutcome outcome);

// Parses a report's outcome, such as "applied" or "partial". Returns kUnknown if it is
// unrecognized.
RunOutcome RunOutcomeOf(absl::string_view reported);

struct SettleFacts {
  bool report_present = false;
  bool started_nothing = false;  // The runner started no child process. Used only without a report.
  RunOutcome reported = RunOutcome::kUnknown;
  bool uncertain = false;
  bool coordination_equal = false;  // The reported digest equals the claim's.
  bool target_equal = false;        // The reported digest equals the claim's.
};

// Returns true if the outcome sets status.unresolvedRun, which blocks further Applies until it is
// settled. Other outcomes are followed by a History reading.
constexpr bool LeavesUnresolvedRun(RunOutcome outcome) {
  return outcome == RunOutcome::kPartial || outcome == RunOutcome::kUnknown;
}

// Returns true if the report sets its `uncertain` flag or its outcome is Partial or Unknown.
constexpr bool IsUncertain(const SettleFacts& facts) {
  return facts.uncertain || LeavesUnresolvedRun(facts.reported);
}

// Returns the outcome to record. Without a report it is kFailed if the runner started no child
// process, and kUnknown otherwise.
RunOutcome SettleRun(const SettleFacts& facts);

// Returns the migration's status.phase after a run with this outcome.
constexpr const char* PhaseAfterRun(RunOutcome outcome) {
  return LeavesUnresolvedRun(outcome) ? "Blocked" : "VerifyingHistory";
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_SETTLE_RULE_H_
