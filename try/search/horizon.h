// Detects work that the search cannot test because it waits for a timer beyond the horizon.

#ifndef TRY_SEARCH_HORIZON_H_
#define TRY_SEARCH_HORIZON_H_

#include <cstdint>
#include <optional>
#include <string>

#include "try/sandbox/runner.h"
#include "try/state/snapshot.h"

namespace try_ {

struct LateWrite {
  std::string label;     // Such as "update Secret default/tls".
  int64_t delay_ms = 0;  // Virtual time since the previous relevant change.
};

// Executes one run without faults from the snapshot `start`, which waits 100 horizons (at most 25
// hours) before the first workload step. Returns the first change that follows a whole
// horizon without one and that `reference` lacks.
//
// Runs nothing if `reference` has periodic changes, because each of them would have to be executed.
std::optional<LateWrite> FindLateWrite(const RunRecord& reference, int64_t horizon_ms,
                                       Runner& runner, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_HORIZON_H_
