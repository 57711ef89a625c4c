// Draws the scenario of a random walk.
//
// Each scenario enables a small random subset of the faults and user actions. That reaches deeper
// states than enabling all of them, because some faults keep others from mattering. The vocabulary
// comes from scenario.proto and sim/state/act.h, so a new fault is drawn without a change here.
//
// See: Groce et al., "Swarm testing", ISSTA 2012.
#ifndef MODEL_SEARCH_SWARM_GENERATE_H_
#define MODEL_SEARCH_SWARM_GENERATE_H_

#include <string>
#include <vector>

#include "base/random.h"

namespace model {

// Returns the text of a valid, endless scenario. Each line is one setting, or opens or closes
// `world`, so that a shrinker can remove lines. `installation` draws the resources, their settings
// and their database, and `random` the faults and user actions.
std::vector<std::string> DrawScenario(base::Random& installation, base::Random& random);

}  // namespace model

#endif  // MODEL_SEARCH_SWARM_GENERATE_H_
