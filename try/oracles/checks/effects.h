// The effects oracle: compares the counts of events that a state does not show.
// See: the "state-update summary" in Sun et al., OSDI 2022.

#ifndef TRY_ORACLES_CHECKS_EFFECTS_H_
#define TRY_ORACLES_CHECKS_EFFECTS_H_

#include "try/oracles/difference.h"
#include "try/oracles/trace.h"

namespace try_ {

// Returns the effects that `stage` has more or less often than `expected`. `history` has all stages
// of the run. In an upgrade, a Job also counts as repeated under another name.
Differences CompareEffects(const Stage& expected, const Stage& stage, const Trace& history,
                           bool is_upgrade);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_EFFECTS_H_
