// What a migration Apply's report comes to, and what has to follow.
//
// A report about another database is no account of this run. An uncertain report blocks either way,
// so it is taken whatever database it names.
//
// See: read-a-migration-run, account-for-a-migration-run,
// docs/lifecycle/tables.md#settling-a-migrations-run, docs/lifecycle/objects.md#run-report.

#ifndef LIFECYCLE_RULES_SETTLE_RULE_H_
#define LIFECYCLE_RULES_SETTLE_RULE_H_

#include "absl/strings/string_view.h"

namespace lifecycle::rules {

enum class RunOutcome { kUpToDate, kApplied, kFailed, kPartial, kUnknown };

// As status.lastRun.outcome spells it.
const char* RunOutcomeName(RunOutcome outcome);

// Maps a run report's outcome ("up-to-date", "applied", "dry-run", "failed", "partial", ...).
RunOutcome RunOutcomeOf(absl::string_view reported);

struct SettleFacts {
  bool report_present = false;
  bool started_nothing = false;  // Without a report: the runner says that it started no child.
  RunOutcome reported = RunOutcome::kUnknown;
  bool uncertain = false;
  bool coordination_equal = false;  // To the claim's.
  bool target_equal = false;        // To the claim's.
};

struct SettledRun {
  RunOutcome outcome = RunOutcome::kUnknown;
  // The record names the database the run itself reported.
  bool names_reported_target = true;
  friend bool operator==(const SettledRun&, const SettledRun&) = default;
};

// What the outcome is recorded as and what may follow. Partial and Unknown also write unresolvedRun
// and block; no other Apply until that is settled. The others ask for a History reading first.
constexpr bool LeavesUnresolvedRun(RunOutcome outcome) {
  return outcome == RunOutcome::kPartial || outcome == RunOutcome::kUnknown;
}

// A report that leaves a run unresolved is uncertain, whether or not its flag says so.
constexpr bool IsUncertain(const SettleFacts& facts) {
  return facts.uncertain || LeavesUnresolvedRun(facts.reported);
}

SettledRun SettleRun(const SettleFacts& facts);

constexpr const char* PhaseAfterRun(RunOutcome outcome) {
  return LeavesUnresolvedRun(outcome) ? "Blocked" : "VerifyingHistory";
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_SETTLE_RULE_H_
