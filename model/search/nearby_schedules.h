// Generates the schedules in which a saved fault or action may have ended up after a change to the
// code.
//
// A change can renumber the requests of a pass, or add or save a pass. The saved step then meets
// another point of the lifecycle, where it may miss a bug that is still there.
//
// See: docs/gate/reference.md#replay.

#ifndef MODEL_SEARCH_NEARBY_SCHEDULES_H_
#define MODEL_SEARCH_NEARBY_SCHEDULES_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "engine/replay.h"
#include "model/search/system.h"

namespace model {

// The number of passes by which a change may move a step.
inline constexpr int kShiftMax = 3;

// A path that differs from another in one step.
struct NearbySchedule {
  engine::Path path;
  size_t step = 0;                 // Its position in the other path.
  int shift = 0;                   // The passes added before it. Negative if passes were left out.
  bool is_without_faults = false;  // The step has lost its faults, so a pass proves nothing.
};

// A path and its replay. Nothing is owned.
struct Neighbourhood {
  const engine::Path& saved;  // The steps of `path`, with the faults that the schedule names.
  const engine::Path& path;
  const engine::Replayed<sim::World>& replayed;  // Of `path`, at least up to `misfit`.
  std::optional<size_t> misfit;                  // The first step that could not be replayed.
  int shift_max = kShiftMax;
};

// Returns the variants of a path, first those without a shift.
//
// With a misfit, only that step varies. It gets each substitute for its faults, no fault, and each
// substitute in a later pass. Otherwise each step with a fault gets each substitute, and each fault
// or action of a user is shifted.
std::vector<NearbySchedule> NearbySchedules(OperatorSystem& system, const Neighbourhood& around);

}  // namespace model

#endif  // MODEL_SEARCH_NEARBY_SCHEDULES_H_
