// The results of the oracles, in terms of Kubernetes objects and fields.

#ifndef TRY_ORACLES_DIFFERENCE_H_
#define TRY_ORACLES_DIFFERENCE_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace try_ {

// Only errors fail a campaign.
enum class Severity : uint8_t { kError, kWarning };

// One deviation of a history from the reference run.
struct Difference {
  // The check that has found it, the most serious first. docs/internals/try-oracles.md defines
  // them.
  enum class Kind : uint8_t {
    kInvariant,
    kRepeated,
    kDeleted,
    kReplaced,
    kDeposed,
    kCrashLoop,
    kRejected,
    kNoConvergence,
    kTerminating,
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
  std::string object = {};  // "Task default/a", or the command.
  std::string field = {};   // "status.phase", the invariant, or the rejected request.
  std::string expected = {};
  std::string found = {};
  std::string owner = {};           // The title of the object's owner.
  std::string stem = {};            // See Object::stem; empty if it is `object`.
  std::set<std::string> when = {};  // The values of config::Match::when that hold.
  Severity severity = Severity::kError;
  int64_t step = 0;  // Workload steps applied when the difference first appeared.
};
using Differences = std::vector<Difference>;

struct Check {
  const char* name;    // In config::Match::check.
  const char* oracle;  // The same.
  const char* text;    // A template for Describe.
};
const Check& CheckOf(Difference::Kind kind);

bool HasError(const Differences& differences);

void Append(const Differences& more, Differences& differences);

// Returns the element with the kind, object and field of `wanted`, or null if there is none.
const Difference* FindAlike(const Differences& differences, const Difference& wanted);

// Returns the Kubernetes kind in a title such as "Task default/a".
std::string KindInTitle(const std::string& title);

// Returns whether a field of the object with this title holds the values of a Secret.
bool HoldsSecretValues(const std::string& title, const std::string& field);

// Returns `difference` with placeholders for the values of a Secret.
Difference Redacted(Difference difference);

// Returns one line to print after the object's name, such as "is missing".
std::string Describe(const Difference& difference);

}  // namespace try_

#endif  // TRY_ORACLES_DIFFERENCE_H_
