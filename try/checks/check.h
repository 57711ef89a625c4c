// The checks of the oracles. Rules, ids, the schema of stopgap.yaml and its reference all take
// their names from here.

#ifndef TRY_CHECKS_CHECK_H_
#define TRY_CHECKS_CHECK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/types/span.h"

namespace try_ {

// A group of checks. The last three examine the reference run itself.
enum class OracleKind : uint8_t {
  kInvariant,
  kState,
  kEffects,
  kAvailability,
  kRecovery,
  kProgress,
  kEdits,
  kConventions,
  kHealth
};

// The most serious first.
enum class CheckKind : uint8_t {
  kVerify,
  kInvariant,
  kRepeated,
  kDeleted,
  kAbandoned,
  kReplaced,
  kOutage,
  kDisruptionBudget,
  kDisruption,
  kLeaderless,
  kDeposed,
  kPanic,
  kCrashLoop,
  kRejected,
  kHotLoop,
  kNoConvergence,
  kNeedsRestart,
  kHeldUpStep,
  kTerminating,
  kNoFailover,
  kUnreadyWithoutNode,
  kUnmetCondition,
  kUnmetExpectation,
  kTooFewReadyPods,
  kNoEndpoint,
  kTooFewEndpoints,
  kTooManyEndpoints,
  kBrokenRevision,
  kLostWork,
  kStaleAddress,
  kEarlySuccess,
  kMissing,
  kExtra,
  kRolled,
  kCopy,
  kShared,
  kKept,
  kOmitted,
  kField,
  kFutureTime,
  kMovedByRestart,
  kOrder,
  kOnlyAfterEdit,
  kOnlyIfDirect,
  kPathDependent,
  kLeftover,
  kUnlockedList,
  kSuccessInRollout,
  kBlocked,
  kKeepsChanging,
  kStopsChanging,
  kLate,
  kUnwatched,
  kUnready,
  kError,
};

struct Check {
  CheckKind kind;
  const char* name;  // Users keep it in rules, and it is part of ids, so it must not change.
  OracleKind oracle;
  // Follows the name of an object in a report, and may be reworded freely. See Describe in
  // try/oracles/difference.h for its variables.
  const char* title;
  const char* meaning;  // For docs/try/reference.md.
};

absl::Span<const Check> AllChecks();
const Check& CheckOf(CheckKind kind);

// Returns the name that selects all checks of an oracle in a rule.
const char* NameOf(OracleKind oracle);

// Returns the values of config::Match::check: the names of the oracles and of the checks.
std::vector<std::string> CheckSelectors();

}  // namespace try_

#endif  // TRY_CHECKS_CHECK_H_
