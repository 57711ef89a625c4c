// Implements --random-pairs: generates new scenarios by combining existing ones.

#ifndef GATE_RANDOM_PAIRS_H_
#define GATE_RANDOM_PAIRS_H_

#include <cstdint>
#include <vector>

#include "model/scenarios/scenario.h"

namespace gate {

// Returns up to `count` distinct combinations (model/scenarios/pairs.h) of two of `scenarios`;
// fewer if few are compatible. The result depends only on the arguments.
std::vector<model::LoadedScenario> DrawRandomPairs(
    const std::vector<model::LoadedScenario>& scenarios, uint64_t count, uint64_t seed);

}  // namespace gate

#endif  // GATE_RANDOM_PAIRS_H_
