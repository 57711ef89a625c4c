// The oracle for wrong states that only a long timer corrects.

#ifndef TRY_ORACLES_DELAY_H_
#define TRY_ORACLES_DELAY_H_

#include "try/oracles/difference.h"
#include "try/oracles/outcomes.h"

namespace try_ {

// Returns a kHealsLate warning if a converged stage took a minute more than twice as long as the
// slowest outcome, and its state was wrong meanwhile. It is not an error, because a long back-off
// is a valid choice.
Differences CheckDelay(const Stage& stage, const Outcomes& outcomes);

}  // namespace try_

#endif  // TRY_ORACLES_DELAY_H_
