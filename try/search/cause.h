// Groups failing runs by root cause, so that each bug is reported once.

#ifndef TRY_SEARCH_CAUSE_H_
#define TRY_SEARCH_CAUSE_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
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
  std::vector<size_t> results;  // Indexes into the run results. The first is the one to show.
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

// Returns a sort key that puts the histories that are easiest to follow first: fewest faults other
// than crashes, then fewest runs, then earliest crash, then the order of the plan.
std::vector<uint32_t> ComplexityOf(const RunResult& result);

// Returns the errors that do not follow from other errors or, if there are none, such warnings.
// Consequences include the Pods of a missing StatefulSet, and a status that differs together with
// something else. Roots are sorted and lack values, steps and the numbers of generated names.
Differences Roots(const Differences& differences);

// Returns whether the differences of a history include one of those of `cause`.
bool Shows(const Differences& differences, const Cause& cause);

// Returns one cause for each set of roots, among the results that have differences and are not
// known. Shards report these, because only all of them together decide the grouping.
std::vector<Cause> GroupByRoots(const std::vector<RunResult>& results);

// What the grouping needs to know about an element of GroupByRoots.
struct RootSet {
  struct Root {
    std::string key, object;
    bool is_indirect;  // It may be the consequence of another root, as a status is.
  };
  std::vector<Root> roots;
  std::set<std::string> triggers;    // The faults, without steps and occurrences.
  std::vector<uint32_t> complexity;  // Of the simplest history.
};
RootSet RootSetOf(const Cause& cause, const std::vector<RunResult>& results);

// A cause, as indexes.
struct Attribution {
  std::vector<size_t> sets;   // Those that show it. The first one stands for it.
  std::vector<size_t> roots;  // Of that set.
};

// Groups sets of roots. Those roots that no smaller cause has form a new cause. Causes are ordered
// by the complexity of their first set.
std::vector<Attribution> Attribute(const std::vector<RootSet>& sets);

// Applies Attribute to GroupByRoots. Errors come first.
std::vector<Cause> GroupByCause(const std::vector<RunResult>& results);

}  // namespace try_

#endif  // TRY_SEARCH_CAUSE_H_
