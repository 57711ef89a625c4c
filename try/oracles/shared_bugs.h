// Recognizes the bugs that a history can share with its alternatives.
//
// A run that skips a step or upgrades cleanly executes the controller under test, so agreeing with
// it does not prove a state correct. Each `difference` is one from the first reference run.

#ifndef TRY_ORACLES_SHARED_BUGS_H_
#define TRY_ORACLES_SHARED_BUGS_H_

#include "try/oracles/difference.h"
#include "try/oracles/outcomes.h"

namespace try_ {

// Returns whether the difference is wrong even if skipping a step explains it.
//
// A controller must be level-triggered. Skipping may omit one-off work, but must not leave behind
// what the reference run removes. Nor may it change the objects, specs, data or readiness on which
// the reference run agrees with `fresh`, the state of a FreshInstall (null if unknown).
bool IsEdgeTriggered(const Difference& difference, const Stage& stage, const Stage& reference,
                     const Snapshot* fresh);

// Returns whether the difference is wrong even if a clean upgrade has it. An upgrade must not lose
// an object, a readiness or a reaction to a step on which both versions agree. Nor may it keep the
// old version's volume claim or workload in addition to the new version's.
bool IsBrokenUpgrade(const Difference& difference, const Stage& stage, const Outcomes& outcomes);

}  // namespace try_

#endif  // TRY_ORACLES_SHARED_BUGS_H_
