// Why a mutating run starts no child.
//
// See: configure-executor-limits, start-nothing-late, expect-the-approved-sequence.

#ifndef SIM_PTAH_REFUSAL_H_
#define SIM_PTAH_REFUSAL_H_

#include "sim/ptah/runner.h"

namespace sim {

// Why a mutating child that has not started will not change anything.
enum class Refusal {
  kNone,
  kIncomplete,      // Something it needs to be told is missing (configure-executor-limits).
  kTooLate,         // dispatchNotAfter is past (start-nothing-late).
  kNoDatabase,      // There is nothing to open.
  kNoArtifact,      // Migration: the registry dropped the artifact that holds its files.
  kWrongPlan,       // The mounted plan is not the one it was told.
  kNothingPending,  // Migration: everything is recorded already.
  kMoved,   // Migration: the history moved after the approval (expect-the-approved-sequence).
  kDirty,   // Migration: somebody has to look at the revision table first.
  kLocked,  // Migration: the Job's other Pod holds the database's migration lock.
};
// Returns why, for a mutating run whose child has not started; kNone: it will.
Refusal RefusalOf(const RunView& view);

}  // namespace sim

#endif  // SIM_PTAH_REFUSAL_H_
