// Leaves out the differences that Kubernetes derives from another, such as the Pod of an extra Job.

#ifndef TRY_ORACLES_CONSEQUENCES_H_
#define TRY_ORACLES_CONSEQUENCES_H_

#include "try/oracles/difference.h"
#include "try/oracles/rules/rules.h"

namespace try_ {

// Returns `reported` in the order of Verdict, without repetitions, and without the consequences of
// a difference that is at least as severe or that the user has `accepted`.
Differences WithoutConsequences(Differences reported, const Differences& accepted);

// Removes the direct and indirect consequences of the differences that the user's rules decide, so
// that no run is made to judge them.
void DropConsequencesOfAccepted(const Rules& rules, const Circumstances& around,
                                Differences& differences);

}  // namespace try_

#endif  // TRY_ORACLES_CONSEQUENCES_H_
