// The checks that the runner makes before it starts Ptah (its child process) for a mutating
// operation.
//
// See: configure-executor-limits, start-nothing-late, expect-the-approved-sequence.

#ifndef SIM_PTAH_REFUSAL_H_
#define SIM_PTAH_REFUSAL_H_

#include "sim/ptah/runner.h"

namespace sim {

// The reason why a run will not change the database.
enum class Refusal {
  kNone,
  kIncomplete,      // A required setting is missing (configure-executor-limits).
  kTooLate,         // dispatchNotAfter has passed (start-nothing-late).
  kNoDatabase,      // The Pod's settings match no database.
  kWrongDatabase,   // The database is not the plan's (name-the-opened-database).
  kNoArtifact,      // Migration: the artifact is no longer in the registry.
  kUnparsable,      // Migration: the artifact cannot be parsed.
  kWrongPlan,       // The mounted plan does not have the expected digest.
  kStalePlan,       // Schema: the plan was made for another state of the database.
  kNothingPending,  // Migration: all files are already applied.
  kMoved,           // Migration: the history changed (expect-the-approved-sequence).
  kDirty,           // Migration: the revision table needs manual repair.
  kLocked,          // Migration: the Job's other Pod holds the database's migration lock.
};
// Returns the first check that fails, or kNone. The run must be mutating and not yet started.
Refusal RefusalOf(const RunView& view);

}  // namespace sim

#endif  // SIM_PTAH_REFUSAL_H_
