// Applies the scenarios, which are written for the current design, to the other designs, and
// extracts the known windows from a search.
//
// See: docs/gate/designs.md.

#ifndef MODEL_SEARCH_DESIGNS_H_
#define MODEL_SEARCH_DESIGNS_H_

#include <vector>

#include "engine/replay.h"
#include "model/catalog/concessions.h"
#include "model/search/system.h"

namespace model {

// Gives `initial` the design's runner, and removes the user actions that need a mechanism which the
// design lacks. Settling a proof stays, because the design must ignore the annotation. A user who
// would acknowledge a run repairs the database instead.
void AdaptWorld(const Concessions& concessions, sim::World& initial);

// Returns the known windows that the steps of `replayed` open, in order of first occurrence.
std::vector<KnownWindow> WindowsOpenedBy(const engine::Replayed<sim::World>& replayed);

// Returns `path`, whose last step must open `window`, with a stop after the write that opens it.
engine::Path WithStopIn(KnownWindow window, OperatorSystem& system, engine::Path path);

}  // namespace model

#endif  // MODEL_SEARCH_DESIGNS_H_
