// The oracle for changes that still recur at a convergence point.

#ifndef TRY_ORACLES_PERIODIC_H_
#define TRY_ORACLES_PERIODIC_H_

#include <string>

#include "try/oracles/difference.h"
#include "try/oracles/outcomes.h"

namespace try_ {

// Returns the title of the changing object, with "*" for random parts.
std::string TitleOf(const protocol::PeriodicChange& change, const SnapshotStore& snapshots);

// Returns, for a converged stage, kKeepsChanging for each change that no outcome has, and
// kStopsChanging for each that all outcomes have but the stage lacks. Changes in cosmetic fields
// are warnings.
Differences CheckPeriodic(const Stage& stage, const Outcomes& outcomes,
                          const SnapshotStore& snapshots);

// Returns kRunTwice if a lost response makes the controller create a periodic object twice for one
// tick. It is an error for Jobs, Pods and custom resources. Restarts are not checked, because a
// ticker may rightly fire on every start.
Differences CheckTicks(const History& history, const RunRecord& reference,
                       const SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_PERIODIC_H_
