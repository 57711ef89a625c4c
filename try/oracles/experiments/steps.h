// Examines the steps of the reference run itself: an edit must end as the direct creation of the
// edited objects does, and no step may need a restart.
//
// Suppose that a step changes `replicas` from 1 to 3. A second run creates the resource with 3
// replicas. If the two runs end differently, the idle controller is restarted in the first. If that
// completes the step, and waiting longer does not, it is the bug `needs-restart`. Any remaining
// difference is a warning, unless the controller has ignored the edit; see checks/edits.h.
//
// A field that only an edit sets is a trace of the earlier state, such as an annotation with the
// previous image. Another value after a fault counts as a record of history (bookkeeping.h). A
// replacement has no such trace. So if a run creates an object in a later step than the reference
// run does, each of its fields may also have the value of a direct creation.

#ifndef TRY_ORACLES_EXPERIMENTS_STEPS_H_
#define TRY_ORACLES_EXPERIMENTS_STEPS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "try/oracles/experiments/permitted.h"

namespace try_ {

struct EditOptions {
  uint32_t horizon_seconds = 0;
  Texts creation_fields = {};  // See protocol::Opened.
};

struct StepFindings {
  Differences differences;
  // The run with a restart after each step that needs one. Null if none does.
  const RunRecord* restarted = nullptr;
  std::set<Place> traces;  // The fields that an edit sets, and that a direct creation lacks.
  std::vector<int64_t> uncompared_steps;  // Edits for which no direct creation works.
  std::vector<std::string> notes;         // What else could not be judged.
  std::optional<int64_t> first_omitted;   // The first step beyond the limit.
};

// Executes other runs for at most `steps_max` steps. `reference` has converged.
StepFindings ExamineSteps(const RunRecord& reference, const EditOptions& options, size_t steps_max,
                          Alternatives& alternatives, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_STEPS_H_
