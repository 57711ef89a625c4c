// Compares the result of an edit with the direct creation of the edited objects.
// See: docs/try/requirements.md#edits

#ifndef TRY_ORACLES_CHECKS_EDITS_H_
#define TRY_ORACLES_CHECKS_EDITS_H_

#include <cstdint>
#include <string>
#include <utility>

#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

// The last convergence point of a step, which the run may lack.
struct StepEnd {
  const RunRecord& run;
  int64_t step;

  // These return null without that point.
  const Snapshot* StateIn(SnapshotStore& snapshots) const;
  const protocol::ClusterView* view() const;
};

// Returns whether the first write to such an object is the controller's.
bool IsCreatedByController(const Subject& object, const RunRecord& run, SnapshotStore& snapshots);

// Returns how the controller's objects and the external state differ, apart from what records the
// past or cannot follow an edit.
Differences CompareResults(const StepEnd& expected, const StepEnd& found, SnapshotStore& snapshots);

// Returns whether one of those differences is about a label or an annotation.
bool IsInMetadata(const Difference& one);

// Returns what each side of one of them has: first `found`, and then `expected`.
std::pair<std::string, std::string> SidesOf(const Difference& one);

// Turns one of them into a finding of the oracle `edits`.
Difference PathDependence(const Difference& one, int64_t step);

struct EditedAndDirect {
  StepEnd edited, direct;  // Both must exist, and so must the step before the edit.

  // Returns whether an edited sample lacks the success of its direct creation, or reports a
  // problem.
  bool IsRefusedByStatus(SnapshotStore& snapshots) const;

  // Returns whether a result of CompareResults has Qualifier::kIgnoredEdit. `creation_fields` are
  // those of protocol::Opened.
  bool Ignores(const Difference& one, const Texts& creation_fields, SnapshotStore& snapshots) const;
};

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_EDITS_H_
