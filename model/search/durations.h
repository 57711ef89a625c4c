// Recognizes the stored values that measure time, such as "took 2m0s", by how a delay changes them.

#ifndef MODEL_SEARCH_DURATIONS_H_
#define MODEL_SEARCH_DURATIONS_H_

#include <cstdint>
#include <set>

#include "model/search/stored_facts.h"

namespace model {

// The facts at the end of three runs.
struct DelayedFacts {
  const std::set<StoredFact>& prompt;
  const std::set<StoredFact>& delayed;  // The prompt run, with one delay.
  const std::set<StoredFact>& actual;
};

// Returns the places whose value one delay changes, and for which that many `delays` suffice to
// change the prompt value into the actual one. The text, and every number that a delay leaves
// alone, must be equal.
std::set<FactPlace> PlacesWithinDelays(const DelayedFacts& facts, int64_t delays);

}  // namespace model

#endif  // MODEL_SEARCH_DURATIONS_H_
