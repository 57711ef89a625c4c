// Finds the deletions that a finalizer of the controller keeps from ending in a run without faults.
//
// The errors that the controller meets from then on belong to that bug. In these cases it is no
// bug, and a terminating custom resource makes the result inconclusive:
// - The deletion ends in a run that lasts another hour and another horizon.
// - The workload has deleted the controller's Deployment, its ServiceAccount or one of its
//   bindings.
// - The object is an input of the user that a remaining resource may still use.
// - The finalizer was added by the user or a webhook.

#ifndef TRY_ORACLES_REFERENCE_DELETIONS_H_
#define TRY_ORACLES_REFERENCE_DELETIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "try/state/snapshot.h"

namespace try_ {

struct StuckDeletion {
  Subject object;  // With its stored name.
  std::string uid;
  int64_t step = 0;  // In which it began.
  std::string text;  // The controller's finalizers, and any error that it has met since.
};
using StuckDeletions = std::vector<StuckDeletion>;

// Returns the objects that are terminating at the end of a converged run, with a finalizer that the
// controller has added. The earliest comes first. It omits an input that a resource may still use.
// There are none if the workload has removed the controller or its permissions. `service_account`
// is as in protocol::Opened.
StuckDeletions StuckDeletionsIn(const RunRecord& run, const std::string& service_account,
                                SnapshotStore& snapshots);

// Returns the part of a converged run from which to judge its health before `step`.
RunRecord RunBefore(int64_t step, RunRecord run);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_DELETIONS_H_
