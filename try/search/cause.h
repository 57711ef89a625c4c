// Groups failing runs by root cause, so that each bug is reported once.

#ifndef TRY_SEARCH_CAUSE_H_
#define TRY_SEARCH_CAUSE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "try/oracles/difference.h"
#include "try/sandbox/run.h"

namespace try_ {

// A history and the oracle's findings about it.
struct RunResult {
  History history;
  Differences differences;  // The history passed unless there is an error.
  // The indexes of the known findings that account for all errors, if there are such. See known.h.
  std::set<size_t> known = {};
  // The index of its first fault in the whole plan, and then among the runs that followed each run.
  std::vector<uint32_t> position = {};
};

// A set of root differences of one severity, and the runs that produced them.
struct Cause {
  Differences differences;      // Common to all of `results`.
  std::vector<size_t> results;  // Indexes into the run results, simplest history first.
  Severity severity = Severity::kError;
  bool occurs_without_faults = false;

  bool IsBug() const { return !IsWarning() && !occurs_without_faults; }
  bool IsWarning() const { return severity == Severity::kWarning; }
};

// Returns the object and the description of a difference, with its step.
std::string LineOf(const Difference& difference);

// Returns a one-line title, such as "Extra Job default/backup-*".
std::string TitleOf(const Difference& root);
inline std::string TitleOf(const Cause& cause) { return TitleOf(cause.differences.front()); }

// Returns a sort key that puts the histories that are easiest to follow first.
std::array<size_t, 3> ComplexityOf(const History& history);

// Returns the errors that do not follow from other errors or, if there are none, such warnings.
// Consequences include the Pods of a missing StatefulSet, and a status that differs together with
// something else. Roots are sorted and lack values, steps and the numbers of generated names.
Differences Roots(const Differences& differences);

// Returns whether the differences of a history include one of those of `cause`.
bool Shows(const Differences& differences, const Cause& cause);

// Groups the results that have differences and are not known. Roots that no smaller cause has form
// a new cause. Errors come first. Causes are then ordered by their simplest history: fewest faults
// other than crashes, then fewest runs, then earliest crash.
std::vector<Cause> GroupByCause(const std::vector<RunResult>& results);

}  // namespace try_

#endif  // TRY_SEARCH_CAUSE_H_
