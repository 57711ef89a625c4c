// The results of the oracles, in terms of Kubernetes objects and fields.

#ifndef TRY_ORACLES_DIFFERENCE_H_
#define TRY_ORACLES_DIFFERENCE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "try/checks/check.h"
#include "try/checks/qualifier.h"
#include "try/state/subject.h"

namespace try_ {

// Only errors fail a campaign.
enum class Severity : uint8_t { kError, kWarning };

inline bool IsAtLeast(Severity severity, Severity threshold) {
  return severity == Severity::kError || threshold == Severity::kWarning;
}

// One deviation of a run from the reference run.
struct Difference {
  CheckKind kind = CheckKind::kField;
  Subject object = {};
  // A path such as "status.phase", a condition's type, the invariant, or the rejected request. It
  // is part of ids, so it is never a sentence.
  std::string field = {};
  std::string expected = {};
  std::string found = {};
  std::optional<Subject> owner = {};
  std::optional<Subject> stem = {};  // See Object::stem. Set if a compared state has the object.
  std::set<Qualifier> when = {};
  Severity severity = Severity::kError;
  bool is_asked = false;    // A warning that prevents a pass until one of the user's rules decides.
  std::string reason = {};  // Of the rule that forgives it or makes it a warning.
  int64_t step = 0;         // Workload steps applied when the difference first appeared.
  std::string condition_status = {};  // If `field` is a whole condition, its status in the run.
  std::string expectation = {};       // The `expect` that does not hold, if it is about one.
  std::string aftermath = {};         // For the title of a check of the recovery; see FaultAction.
  // Tells the causes of a loop apart: the repeated write, or the controller's own last output.
  std::string symptom = {};
  std::string requirement = {};  // The sentence that it violates, if no comparison has found it.
  std::string entry_name = {};   // The OwnNameOf the external entry that `field` is in, for titles.
  // The index of the reference run's write that does the harm, if a check of that run knows it.
  std::optional<size_t> write = {};
  // `expected` and `found` have sorted lists. For reports, this has each in its stored order.
  std::map<std::string, std::string> as_stored = {};
};
using Differences = std::vector<Difference>;

inline OracleKind OracleOf(const Difference& difference) { return CheckOf(difference.kind).oracle; }

// Returns the field, or else the expectation.
inline const std::string& PathOf(const Difference& one) {
  return one.field.empty() ? one.expectation : one.field;
}

// Returns whether the difference is in the object's status.
bool IsInStatus(const Difference& difference);

// Returns whether `field` is an entry of the external state; see try/state/entries.h.
bool IsAboutEntry(const Difference& difference);

// Returns whether a title has the external entry at `field` as its subject.
bool NamesEntry(const Difference& one);

bool HasError(const Differences& differences);

void Append(const Differences& more, Differences& differences);

// Returns the element with the kind, object, field, expectation and write of `wanted`, or null.
const Difference* FindAlike(const Differences& differences, const Difference& wanted);

// Returns whether a field of an object of this kind holds the values of a Secret.
bool HoldsSecretValues(const std::string& kind, const std::string& field);

// Returns `difference` for a report: with placeholders for the values of a Secret, and with lists
// in their stored order.
Difference Redacted(Difference difference);

// Returns whether the check finds an application that is less healthy after a fault of the cluster
// has ended.
bool IsUnrecovered(const Difference& difference);

// Returns one line to print after the object's name, such as "is missing". In Check::title,
// $field, $expected and $aftermath stand for those members. $detail, $counts and $value are three
// ways to state `found`.
std::string Describe(const Difference& difference);

}  // namespace try_

#endif  // TRY_ORACLES_DIFFERENCE_H_
