// Finds the step that breaks a working controller. That is a bug at the step, and the rest of the
// search uses the steps before it.

#ifndef TRY_SEARCH_BROKEN_STEP_H_
#define TRY_SEARCH_BROKEN_STEP_H_

#include <cstdint>
#include <optional>

#include "try/search/session.h"

namespace try_ {

struct BrokenStep {
  int32_t step;          // From 1.
  const RunRecord* run;  // Has all steps, and no fault.
  Differences differences;
};

// `run` has no fault, and shows a problem. Returns nothing unless the controller panics or keeps
// making an invalid write, and does neither before a step. It executes further runs.
std::optional<BrokenStep> FindBrokenStep(const RunRecord& run, Session& session);

// Returns the same in a run with the shortcuts that the pool has learned since, as a replay has.
BrokenStep WithShortcuts(const BrokenStep& broken, Session& session);

}  // namespace try_

#endif  // TRY_SEARCH_BROKEN_STEP_H_
