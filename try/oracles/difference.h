// The results of the oracles, in terms of Kubernetes objects and fields.

#ifndef TRY_ORACLES_DIFFERENCE_H_
#define TRY_ORACLES_DIFFERENCE_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "try/state/subject.h"

namespace try_ {

// Only errors fail a campaign.
enum class Severity : uint8_t { kError, kWarning };

inline bool IsAtLeast(Severity severity, Severity threshold) {
  return severity == Severity::kError || threshold == Severity::kWarning;
}

// A fact about a difference that an oracle has established. docs/internals/try-oracles.md defines
// them.
enum class Qualifier : uint8_t {
  kVaries,
  kLongerRun,
  kOtherPath,
  kNeverRepaired,
  kUnfinished,
  kDuplicate,
  kStartedPods,
  kEstablished,
  kEarlyDeletion,
  kStateless,
  kResurrected,
  kHeartbeat,
  kFalseCondition,
  kRevision,
  kCumulative,
  kReordered,
  kFailover,
  kMoved,
  kFaultEffect,
  kUnclear,
  kUnrelated,
  kNamesPod,
  kKeptData,
  kNoCopy,
  kReportedFailure,
};

// A group of checks. kHealth examines the reference run itself.
enum class OracleKind : uint8_t {
  kInvariant,
  kState,
  kEffects,
  kAvailability,
  kRecovery,
  kProgress,
  kHealth
};

// These return the names in config::Match::when and config::Match::check.
const char* NameOf(Qualifier qualifier);
const char* NameOf(OracleKind oracle);

// One deviation of a history from the reference run.
struct Difference {
  // The check that has found it, the most serious first. docs/internals/try-oracles.md defines
  // them.
  enum class Kind : uint8_t {
    kVerify,
    kInvariant,
    kRepeated,
    kDeleted,
    kReplaced,
    kOutage,
    kDisruptionBudget,
    kDisruption,
    kLeaderless,
    kDeposed,
    kCrashLoop,
    kRejected,
    kHotLoop,
    kNoConvergence,
    kTerminating,
    kNoFailover,
    kStuckRollout,
    kUnrecovered,
    kStaleAddress,
    kEarlySuccess,
    kMissing,
    kExtra,
    kRolled,
    kCopy,
    kKept,
    kOmitted,
    kField,
    kOrder,
    kBlocked,
    kKeepsChanging,
    kStopsChanging,
    kLate,
    kUnready,
    kError,
  };

  Kind kind = Kind::kField;
  Subject object = {};
  std::string field = {};  // "status.phase", the invariant, or the rejected request.
  std::string expected = {};
  std::string found = {};
  std::optional<Subject> owner = {};
  std::optional<Subject> stem = {};  // See Object::stem. Set if a compared state has the object.
  std::set<Qualifier> when = {};
  Severity severity = Severity::kError;
  std::string reason = {};            // Of the rule that forgives it or makes it a warning.
  int64_t step = 0;                   // Workload steps applied when the difference first appeared.
  std::string condition_status = {};  // If `field` is a whole condition, its status in the history.
  std::string expectation = {};       // The `expect` that does not hold, if it is about one.
};
using Differences = std::vector<Difference>;

struct Check {
  const char* name;  // In config::Match::check.
  OracleKind oracle;
  const char* text;  // A template for Describe.
};
const Check& CheckOf(Difference::Kind kind);

inline OracleKind OracleOf(const Difference& difference) { return CheckOf(difference.kind).oracle; }

// Returns whether the difference is in the object's status.
bool IsInStatus(const Difference& difference);

// Returns whether `field` is an entry of the external state; see try/state/entries.h.
bool IsAboutEntry(const Difference& difference);

bool HasError(const Differences& differences);

void Append(const Differences& more, Differences& differences);

// Returns the element with the kind, object, field and expectation of `wanted`, or null.
const Difference* FindAlike(const Differences& differences, const Difference& wanted);

// Returns whether a field of an object of this kind holds the values of a Secret.
bool HoldsSecretValues(const std::string& kind, const std::string& field);

// Returns `difference` with placeholders for the values of a Secret.
Difference Redacted(Difference difference);

// Returns one line to print after the object's name, such as "is missing".
std::string Describe(const Difference& difference);

}  // namespace try_

#endif  // TRY_ORACLES_DIFFERENCE_H_
