// The identity oracle: finds objects that are replaced more or less often than in the reference
// run, although the resulting state looks the same.
// See: the "state-update summary" in Sun et al., OSDI 2022.

#ifndef TRY_ORACLES_IDENTITY_H_
#define TRY_ORACLES_IDENTITY_H_

#include "try/oracles/difference.h"
#include "try/oracles/outcomes.h"

namespace try_ {

// Returns kDeleted, kRolled and kNotReplaced differences. Objects that the reference run does not
// keep are temporary, and may be recreated freely. Replacing a stateless object is a warning.
Differences CheckIdentity(const Stage& stage, const Outcomes& outcomes);

}  // namespace try_

#endif  // TRY_ORACLES_IDENTITY_H_
