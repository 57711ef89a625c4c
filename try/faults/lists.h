// Describes the list of faults of a run, and finds them in its record.

#ifndef TRY_FAULTS_LISTS_H_
#define TRY_FAULTS_LISTS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "try/faults/action.h"

namespace try_ {

// Returns whether the fault kills the controller at once, as a crash and an upgrade do.
bool IsCrash(const Fault& fault);

// Returns the first fault whose action has the trait, or null.
const Fault* FaultThat(bool FaultAction::* trait, const RunRequest& request);

// Returns the fault of the cluster, or null. A run has at most one.
const Fault* ClusterFaultIn(const RunRequest& request);

// Returns the last fault, or an empty one if there is none or it stops the controller.
const Fault& FaultOfLastProcess(const RunRequest& request);

// Counts the faults that stop the controller.
size_t CountStops(const RunRequest& request);

// Counts the faults with a moment of their own; see IsDependent.
size_t CountIndependent(const RunRequest& request);

// Returns whether the fault with this index only serves to hold up the controller for the next one.
bool IsHolder(const Faults& faults, size_t index);

// Returns the request with further faults.
RunRequest With(RunRequest request, const Faults& faults);

// Returns the run's request with only the faults that have begun up to `position`.
RunRequest RequestUpTo(const RunRecord& run, const Position& position);

// Returns the indexes of the writes that the fault with this index has hit. For a crash or an
// upgrade, that is the write that it follows.
std::vector<size_t> WritesHitBy(size_t fault, const RunRecord& run);

struct DescribedFault {
  size_t index;  // In the list. An early step and its holder have one clause, and the first index.
  Clause clause;
};
std::vector<DescribedFault> ClausesOf(const Faults& faults);

inline constexpr char kOldVersionRuns[] = "the old version runs";

// Returns the descriptions of a run's faults, in order.
std::vector<std::string> FaultsIn(const RunRequest& request);

// Returns them in one line after the number of any walk, or "no faults".
std::string Describe(const RunRequest& request);

}  // namespace try_

#endif  // TRY_FAULTS_LISTS_H_
