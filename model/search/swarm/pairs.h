// Generates the scenarios that pair one user action with one kind of fault. Both come from the
// simulator's own lists, so a new one is paired without an edit here.

#ifndef MODEL_SEARCH_SWARM_PAIRS_H_
#define MODEL_SEARCH_SWARM_PAIRS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace model {

struct PairScenario {
  std::string name;  // "schema-kill_pods-move-policy".
  std::string text;  // In the format of scenario.proto.
};

// Returns each pair for both families, during a resource's second release. The order is shuffled,
// and always the same.
std::vector<PairScenario> AllPairs();

// Returns `count` of them. Consecutive values of `part` go through all, and then start again.
std::vector<PairScenario> PartOfPairs(uint64_t part, size_t count);

}  // namespace model

#endif  // MODEL_SEARCH_SWARM_PAIRS_H_
