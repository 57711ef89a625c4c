// Compares the objects that the controller creates on a timer. Snapshots omit them, because their
// number depends on the length of a run.

#ifndef TRY_ORACLES_CHECKS_PERIODIC_H_
#define TRY_ORACLES_CHECKS_PERIODIC_H_

#include <cstdint>
#include <map>
#include <vector>

#include "absl/functional/function_ref.h"
#include "try/oracles/difference.h"
#include "try/state/snapshot.h"

namespace try_ {

class PeriodicWork {
 public:
  // `varied` are runs without faults, with other inputs. The store's mask must be final.
  PeriodicWork(const RunRecord& reference, const std::vector<const RunRecord*>& varied,
               SnapshotStore& snapshots);

  // Returns the reference run with a restart of the idle controller after a step, or null.
  using Restarted = absl::FunctionRef<const RunRecord*(int64_t step)>;

  // Returns a kField for an object that equals none of the reference run, and a kRepeated for a
  // period with more objects than an idle restart explains.
  Differences Check(const RunRecord& run, Restarted restarted) const;

 private:
  // The objects of one of Mask::periodic_objects.
  struct Series {
    Texts varying;              // The paths that differ within a step without any fault.
    std::vector<Fields> usual;  // Without those.
  };

  Differences UnequalObjects(const Subject& glob, const RunRecord& run) const;

  const RunRecord& reference_;
  SnapshotStore& snapshots_;
  std::map<Subject, Series> series_;
};

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_PERIODIC_H_
