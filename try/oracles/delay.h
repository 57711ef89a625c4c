// The oracle for wrong states that only a long timer corrects.

#ifndef LIVE_ORACLES_DELAY_H_
#define LIVE_ORACLES_DELAY_H_

#include "live/oracles/difference.h"
#include "live/oracles/outcomes.h"

namespace live {

// Returns a kHealsLate warning if a converged stage took a minute more than twice as long as the
// slowest outcome, and its state was wrong meanwhile. It is not an error, because a long back-off
// is a valid choice.
Differences CheckDelay(const Stage& stage, const Outcomes& outcomes);

}  // namespace live

#endif  // LIVE_ORACLES_DELAY_H_
