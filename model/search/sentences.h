// Describes each step of the simulator in a plain sentence, for people. A step's label identifies
// it in a schedule, and no report depends on that label being readable.

#ifndef MODEL_SEARCH_SENTENCES_H_
#define MODEL_SEARCH_SENTENCES_H_

#include <string>

#include "sim/state/step.h"
#include "sim/state/world.h"

namespace model {

// Returns a sentence without a capital or a full stop, such as "a user deletes
// job/ptah-apply-a-7a", for the step that leads from `before` to `after`. ShortNames replaces the
// generated names in it.
std::string SentenceOf(const sim::WorldStep& step, const sim::World& before,
                       const sim::World& after);

}  // namespace model

#endif  // MODEL_SEARCH_SENTENCES_H_
