// The progress and invariant oracles. They read the events that the sandbox has typed.

#ifndef TRY_ORACLES_CHECKS_PROGRESS_H_
#define TRY_ORACLES_CHECKS_PROGRESS_H_

#include "try/oracles/rules/rules.h"
#include "try/oracles/trace.h"

namespace try_ {

// Returns the violated invariants of a run without faults.
Differences ViolationsIn(const RunRecord& reference, const SnapshotStore& snapshots);

// Returns the violations that `reference` lacks, and a former leader's writes. Also returns why the
// run did not finish, and its new rejections.
// A violation that one of `fault_effects` begins has that qualifier until the cluster converges.
Differences CheckRun(const RunRecord& run, const RunRecord& reference, SnapshotStore& snapshots,
                     const std::vector<const WriteRecord*>& fault_effects = {});

// Returns the periodic changes that only one of two converged stages has. Also returns kLate if
// `stage` took a minute more than twice as long, and no rule accepts the state until then.
Differences CompareTiming(const Stage& expected, const Stage& stage, const Rules& rules,
                          const SnapshotStore& snapshots);

// Returns one difference of `kind` for each path or object that changes periodically.
Differences RecurringIn(const Stage& stage, CheckKind kind, const SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_PROGRESS_H_
