// The oracle for changes that still recur at a convergence point.

#ifndef LIVE_ORACLES_PERIODIC_H_
#define LIVE_ORACLES_PERIODIC_H_

#include <string>

#include "live/oracles/difference.h"
#include "live/oracles/outcomes.h"

namespace live {

// Returns the title of the changing object, with "*" for random parts.
std::string TitleOf(const protocol::PeriodicChange& change, const SnapshotStore& snapshots);

// Returns, for a converged stage, kKeepsChanging for each change that no outcome has, and
// kStopsChanging for each that all outcomes have but the stage lacks. Changes in cosmetic fields
// are warnings.
Differences CheckPeriodic(const Stage& stage, const Outcomes& outcomes,
                          const SnapshotStore& snapshots);

}  // namespace live

#endif  // LIVE_ORACLES_PERIODIC_H_
