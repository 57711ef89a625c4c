// Groups failing runs by the write at which they depart from the reference run, so that each bug is
// reported once.
// See: docs/internals/try-oracles.md#findings

#ifndef TRY_SEARCH_CAUSE_H_
#define TRY_SEARCH_CAUSE_H_

#include <set>
#include <string>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/snapshot.h"

namespace try_ {

// A history and the oracle's verdict about it.
struct RunResult {
  History history;
  Differences differences;      // The history passed unless there is an error.
  std::set<size_t> rules = {};  // As in Verdict.
  Texts roots = {};             // From RootsOf.
  std::string trigger = {};     // The last of FaultTexts.
  // The index of its first fault in the whole plan, and then among the runs that followed each run.
  std::vector<uint32_t> position = {};
};

// Runs of one severity that are connected by common roots.
struct Cause {
  std::vector<size_t> results;  // Indexes into the run results. The first is the one to show.
  Texts roots;
  Severity severity = Severity::kError;

  bool IsBug() const { return severity == Severity::kError; }
};

// Returns the object and the description of a difference, with its step.
std::string LineOf(const Difference& difference);

// Returns a one-line title without values or the numbers of generated names.
std::string TitleOf(const Difference& difference);

// Returns a sort key that puts the history to show first: fewest faults, then the most serious
// effect, then the earliest crash, then the order of the plan.
std::vector<uint32_t> ComplexityOf(const RunResult& result);

// Returns what the first wrong or omitted write of a history is about, such as "Job
// default/backup-*" or "omits ConfigMap default/a". The texts do not depend on the seed.
// `differences` are those of a Verdict, and `reference` is the reference run as a history.
Texts RootsOf(const History& history, const Differences& differences, const History& reference,
              SnapshotStore& snapshots);

// Returns the indexes of the sets that are connected by common elements, each in ascending order.
std::vector<std::vector<size_t>> Components(const std::vector<Texts>& sets);

// Errors come first, and each severity is ordered by ComplexityOf.
std::vector<Cause> GroupByCause(const std::vector<RunResult>& results);

// Returns a name such as "job-1f0c2a9b" for a cause's roots.
std::string IdOf(const Texts& roots);

inline constexpr char kThen[] = "; then ";

// Returns each sequence of consecutive faults in a history, joined with kThen, and the whole one
// last. The texts omit the details that depend on a race, such as the number of a write. Instead, a
// write to a status is followed by a word that it sets: " [status.phase=Copying]". `labels` are
// those of the writes of `reference`.
std::vector<std::string> FaultTexts(const History& history, const Segment& reference,
                                    const std::vector<std::string>& labels,
                                    SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_CAUSE_H_
