// Describes what an upgrade without faults does to the old version's objects. The oracles take that
// upgrade for correct, so only the user can tell whether it is.

#ifndef TRY_SEARCH_UPGRADE_H_
#define TRY_SEARCH_UPGRADE_H_

#include <optional>
#include <vector>

#include "try/sandbox/runner.h"
#include "try/state/snapshot.h"

namespace try_ {

// Both lists are sorted. They omit what Kubernetes does as a consequence, such as the deletion of a
// rolled Deployment's Pods.
struct UpgradeEffects {
  std::vector<Subject> deleted = {};  // Also those that are created again.
  std::vector<Subject> rolled = {};   // Workloads with a new Pod template.
};

// Starts the controller at the convergence point of `old_version` that has the most objects, and
// compares that with its own first one. Returns nullopt if either run has none.
std::optional<UpgradeEffects> EffectsOfUpgrade(const RunRecord& old_version, Runner& runner,
                                               SnapshotStore& snapshots);

// Returns the effects of the changes between two states.
UpgradeEffects EffectsBetween(const Snapshot& before, const Snapshot& after);

}  // namespace try_

#endif  // TRY_SEARCH_UPGRADE_H_
