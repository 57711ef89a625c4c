// The findings of the oracles, in terms of Kubernetes objects and fields.

#ifndef TRY_ORACLES_DIFFERENCE_H_
#define TRY_ORACLES_DIFFERENCE_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace try_ {

// Only errors fail a campaign.
enum class Severity : uint8_t { kError, kWarning };

// One deviation of a history from the expected behaviour.
struct Difference {
  // A kind tends to explain those after it.
  enum class Kind : uint8_t {
    kDenied,         // RBAC keeps denying a request.
    kExited,         // The controller is in a crash loop.
    kNeverIdle,      // The system does not converge.
    kDeposed,        // A former leader writes.
    kInvariant,      // An invariant is violated.
    kDeleted,        // An object is deleted more often than expected.
    kRolled,         // A workload's Pods are restarted more often than expected.
    kStuckDeleting,  // An object still has a deletionTimestamp.
    kMissing,        // An expected object does not exist.
    kExtra,          // An unexpected object exists.
    kRunTwice,       // A Job, one-off Pod or at-most-once command is repeated.
    kValueLost,      // A stored random value is replaced or removed.
    kField,          // A field has a different value.
    kValueMismatch,  // Random values that should be equal are not.
    kValueKept,      // A random value is not replaced.
    kNotReplaced,    // An object is not deleted and recreated.
    kNotRun,         // An expected Job, one-off Pod or command is not run.
    kStepBlocked,    // A workload step cannot be applied.
    kKeepsChanging,  // A change recurs indefinitely.
    kStopsChanging,  // A periodic change no longer occurs.
    kHealsLate,      // The expected state is reached much later.
  };
  static constexpr size_t kKinds = static_cast<size_t>(Kind::kHealsLate) + 1;

  Kind kind = Kind::kField;
  std::string object = {};  // "Task default/a", or the command.
  std::string field = {};   // "status.phase", the invariant, or the denied request.
  std::string expected = {};
  std::string found = {};
  std::string owner = {};  // The title of the object's owner.
  Severity severity = Severity::kError;
  int64_t step = 0;  // Workload steps applied when the difference first appeared.
  friend auto operator<=>(const Difference&, const Difference&) = default;
};
using Differences = std::vector<Difference>;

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

// The requirement that a kind of difference violates.
struct Requirement {
  const char* name;  // "same-state".
  const char* text;  // One sentence.
};
Requirement RequirementOf(Difference::Kind kind);

}  // namespace try_

#endif  // TRY_ORACLES_DIFFERENCE_H_
