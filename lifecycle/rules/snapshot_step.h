// Decides whether dispatch must write, keep, refresh or refuse a claim's admission snapshot.
//
// If the Pod template changes before dispatch while the inputs do not, the manager itself must have
// changed. The snapshot is then refreshed once. A second change is refused.
//
// See: take-the-snapshot.

#ifndef LIFECYCLE_RULES_SNAPSHOT_STEP_H_
#define LIFECYCLE_RULES_SNAPSHOT_STEP_H_

#include "lifecycle/rules/dispatch_failure.h"

namespace lifecycle::rules {

// How the rebuilt template's digest compares with the snapshot's.
enum class TemplateDigestState { kUnreadable, kEqual, kDifferent };

struct SnapshotFacts {
  bool present = false;
  bool valid = false;
  TemplateDigestState digest = TemplateDigestState::kUnreadable;  // Used if present and valid.
  bool resolvable = false;                                        // Used if not present.
  bool refreshed_before = false;
};

enum class SnapshotAction {
  kWrite,  // Resolve and store the snapshot, then end the pass.
  kProceed,
  kRefresh,  // Clear the snapshot, record the refresh, then end the pass.
  kRefuse,
};

struct SnapshotStep {
  SnapshotAction action = SnapshotAction::kRefuse;
  JobRefusal refusal = JobRefusal::kSnapshotInvalid;  // Set for kRefuse.
};

// Returns the action for the claim's snapshot and, for kRefuse, the reason.
SnapshotStep DecideSnapshot(const SnapshotFacts& facts);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_SNAPSHOT_STEP_H_
