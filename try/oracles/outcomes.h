// The correct outcomes of a stage, and the comparison of a state with several of them.
//
// Reference runs may disagree, a controller may skip work that an early change has superseded, and
// two versions of a controller may differ. A correct history can combine parts of these outcomes.

#ifndef TRY_ORACLES_OUTCOMES_H_
#define TRY_ORACLES_OUTCOMES_H_

#include <cstdint>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/trace.h"

namespace try_ {

enum class Origin : uint8_t {
  kReference,   // A run without faults.
  kCoalesced,   // A run in which the controller sees only the result of several steps.
  kOldVersion,  // A run of the old version.
  kUpgrade,     // A run that switches to the new version at a convergence point.
};

struct Outcome : Stage {
  Origin origin = Origin::kReference;
  int64_t delay_ms = 0;  // The total for the stage's steps.
};
using Outcomes = std::vector<Outcome>;  // The first is from the first reference run.

// Appends what `trace` does during the steps of `stage`, if it converges after the last of them.
void AddOutcome(const Trace& trace, Origin origin, const Stage& stage, Outcomes& outcomes);

// These return the extremes of an effect's counts over nonempty `outcomes`.
Tally Most(const Outcomes& outcomes, const Effect& effect);
Tally Fewest(const Outcomes& outcomes, const Effect& effect);

// Returns the differences of a converged stage's state that no outcome permits.
// See shared_bugs.h for `fresh`, and for the differences that an alternative cannot permit.
Differences CheckState(const Stage& stage, const Outcomes& outcomes, const Snapshot* fresh);

}  // namespace try_

#endif  // TRY_ORACLES_OUTCOMES_H_
