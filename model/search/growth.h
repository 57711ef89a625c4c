// Looks for the loop that keeps a search from ending.
//
// If each round of a loop leaves something behind, such as an object or a higher count, no state
// repeats. The steps do, apart from their generated names.

#ifndef MODEL_SEARCH_GROWTH_H_
#define MODEL_SEARCH_GROWTH_H_

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace model {

struct RepeatedSteps {
  std::vector<std::string> steps;  // One round.
  size_t rounds = 0;               // Complete ones, in a row.
};

// Returns the shortest block of `steps` whose consecutive rounds cover most of them. Returns
// nullopt if none covers more steps than the repeated passes of an ordinary run.
std::optional<RepeatedSteps> LongestRepetition(std::span<const std::string> steps);

}  // namespace model

#endif  // MODEL_SEARCH_GROWTH_H_
