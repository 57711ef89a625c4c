// Compares the times that lay in the future when they were stored, such as a credential's expiry.
// A state has only a symbol for each time. Past times are not compared.
//
// A time counts as future if it lay more than a minute ahead. An expiry may be counted from a fixed
// moment, from its write, or from an event in between. So if a fault delays the write by ten
// minutes, the time may be up to ten minutes later than in the reference run. The delay of any
// earlier step counts too, and another minute allows for rounding.

#ifndef TRY_ORACLES_CHECKS_FUTURE_TIMES_H_
#define TRY_ORACLES_CHECKS_FUTURE_TIMES_H_

#include <cstdint>
#include <map>
#include <set>

#include "try/oracles/difference.h"
#include "try/oracles/trace.h"

namespace try_ {

// Returns the Unix times in milliseconds by family and generic path.
std::map<Place, std::set<int64_t>> TimesIn(const Snapshot& state);

// Returns whether a time that `stage` holds at `place` lay in the future when it was stored.
bool IsFutureTime(const Place& place, int64_t time_ms, const Stage& stage);

// Returns a kFutureTime for each field whose time has moved by more than the delays of `found`
// explain. Both stages have converged.
Differences CompareFutureTimes(const Stage& expected, const Stage& found, int64_t horizon_ms,
                               const SnapshotStore& snapshots);

// Returns how much later `found` has last stored a future time at `place`, or else 0.
int64_t DelayOfWriteMs(const Place& place, const Stage& expected, const Stage& found);

// Returns a kMovedByRestart for each field in which `after` has replaced a time of `before` that
// had not yet come.
Differences MovedTimes(const Stage& before, const Stage& after);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_FUTURE_TIMES_H_
