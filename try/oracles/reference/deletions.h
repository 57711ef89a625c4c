// Finds the deletions that a finalizer of the controller keeps from ending in a run without faults.
// See: "Deletions" in docs/internals/try-oracles.md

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
StuckDeletions StuckDeletionsIn(const Segment& run, const std::string& service_account,
                                SnapshotStore& snapshots);

// Returns the part of a converged run from which to judge its health before `step`.
RunRecord RunBefore(int64_t step, RunRecord run);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_DELETIONS_H_
