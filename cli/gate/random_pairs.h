// Scenarios that nobody wrote: pairs of those that stand in scenarios/, drawn by a seed.

#ifndef CLI_GATE_RANDOM_PAIRS_H_
#define CLI_GATE_RANDOM_PAIRS_H_

#include <cstdint>
#include <vector>

#include "model/scenarios/scenario.h"

namespace cli {

// Returns at most `count` different pairs of these scenarios, crossed (model/scenarios/pairs.h).
// The same seed draws the same pairs of the same scenarios. Fewer than `count` where few go
// together.
std::vector<model::LoadedScenario> DrawCrossed(const std::vector<model::LoadedScenario>& of,
                                               uint64_t count, uint64_t seed);

}  // namespace cli

#endif  // CLI_GATE_RANDOM_PAIRS_H_
