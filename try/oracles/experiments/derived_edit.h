// Judges a run whose only fault is a derived edit. It must end as the creation of the run in the
// other direction does. See: docs/try/requirements.md#edits

#ifndef TRY_ORACLES_EXPERIMENTS_DERIVED_EDIT_H_
#define TRY_ORACLES_EXPERIMENTS_DERIVED_EDIT_H_

#include <string>

#include "try/oracles/experiments/steps.h"

namespace try_ {

struct EditFindings {
  Differences differences = {};
  // The run whose writes and first state the differences refer to. Null if there is no difference.
  const RunRecord* baseline = nullptr;
  std::string obstacle = {};  // Why the edit cannot be judged, as a clause.
};

// May execute other runs.
EditFindings ExamineDerivedEdit(const RunRecord& run, const RunRecord& reference,
                                const EditOptions& options, Runner& runner,
                                SnapshotStore& snapshots);

// Returns whether a run that creates a variant and edits it back is as healthy as `reference`.
bool IsHealthyVariant(const RunRecord& run, const RunRecord& reference);

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_DERIVED_EDIT_H_
