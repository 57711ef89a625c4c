// Finds the moments of a run: its starts, its convergence points and the triggers of its faults.

#ifndef TRY_STATE_POSITIONS_H_
#define TRY_STATE_POSITIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "try/sandbox/run.h"

namespace try_ {

Position EndOf(const RunRecord& run);

// These return the moment just after the write or the convergence point with this index.
Position PositionAfterWrite(const RunRecord& run, size_t index);
Position PositionAfterPoint(const RunRecord& run, size_t index);

// Returns whether `earlier` is `later`, or precedes it.
bool IsUpTo(const Position& earlier, const Position& later);

// Returns the convergence point that `position` immediately follows, or null.
const protocol::Converged* PointAt(const RunRecord& run, const Position& position);

// Returns the run's last convergence point after `step` workload steps, or null.
const protocol::Converged* LastPointAfter(int64_t step, const RunRecord& run);

// Returns the ID of the snapshot at `position`.
const std::string& StateAt(const RunRecord& run, const Position& position);

// Returns the start of the controller that the write with this index follows.
const protocol::Start& StartBefore(const RunRecord& run, size_t index);

// Returns the number of writes before the start that follows the write with this index, or else
// before the end.
size_t WritesUntilRestart(const RunRecord& run, size_t index);

// Returns the moment from which the run's last fault has had its effect. A further fault can come
// only later.
Position AfterLastFault(const RunRecord& run);

// Returns the moment at which `trigger` would occur as that of a further fault, if it would.
// `targets` are the TargetsOf the run.
std::optional<Position> FurtherPositionOf(const Trigger& trigger, const RunRecord& run,
                                          const std::vector<WriteTarget>& targets);

// Receives the events of a run. `on_write` gets an index.
struct RunVisitor {
  std::function<void(const protocol::Start&)> on_start;
  std::function<void(const protocol::Converged&)> on_point;
  std::function<void(size_t)> on_write;
};

// Visits the events before `end` in their order.
void Visit(const RunRecord& run, const Position& end, const RunVisitor& visitor);

}  // namespace try_

#endif  // TRY_STATE_POSITIONS_H_
