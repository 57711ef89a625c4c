// Judges times by runs whose clock is shifted.
//
// - Other seeds and a shifted clock show whether the time varies without faults, as with jitter.
// - A run without faults that starts as late as the write shows whether the delay has crossed a
//   boundary, such as a tick of a schedule.
// - A restart of the idle controller, 67 s later, shows whether a restart alone moves the time.
//
// A past time matters only if the controller counts from it. A run that waits for up to 400 days
// shows its next timed work, and a restart after as long a downtime must do that work too.

#ifndef TRY_ORACLES_EXPERIMENTS_CLOCK_H_
#define TRY_ORACLES_EXPERIMENTS_CLOCK_H_

#include <cstdint>

#include "try/oracles/experiments/permitted.h"
#include "try/oracles/trace.h"

namespace try_ {

// It refers to its members, and executes runs.
struct ClockExperiments {
  const RunRecord& reference;
  uint32_t horizon_seconds;
  Alternatives& alternatives;
  Tracer& tracer;
  SnapshotStore& snapshots;

  // Qualifies a kFutureTime of `found` if the time varies without faults, or if a run without
  // faults that starts as late agrees. `expected` is the same stage of the reference run.
  void Qualify(const Stage& expected, const Stage& found, Difference& one) const;

  // Restarts the idle controller a little later after each step that ends with a future time,
  // for at most `steps_max` steps. Returns the times that this moves, unless waiting moves them
  // too.
  Differences TimesMovedByRestart(size_t steps_max) const;

  // If the run's only fault is a crash of the idle controller: returns the past times that its
  // restart has moved without doing any work, if that postpones the next timed work.
  Differences WorkPostponedBy(const RunRecord& run) const;
};

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_CLOCK_H_
