// What a failover has left behind or done again, although all Pods are healthy. These are facts for
// requirements.cc.

#ifndef TRY_ORACLES_CHECKS_FAILOVER_H_
#define TRY_ORACLES_CHECKS_FAILOVER_H_

#include "try/oracles/checks/failure.h"

namespace try_ {

// Returns a kAbandoned for each claim that a ready Pod had before the fault, and that no Pod mounts
// any more, if such a Pod has a new and empty one instead.
Differences AbandonedClaims(const Checkpoint& at, const Failure& run);

// Returns a kRepeated for finished work that equals earlier work apart from its name, if the
// reference run has less of it. Work that a replacement Pod owns does not count.
Differences RenamedRepetitions(const Checkpoint& at, const Failure& run);

// Returns whether `one` is a word in a spec or a ConfigMap that the fault has changed for good.
bool IsChangedSetting(const Difference& one, const Checkpoint& at, const Failure& run);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_FAILOVER_H_
