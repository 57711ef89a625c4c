// `stopgap replay` for simulator schedules: runs a recorded trace against the current code.

#ifndef GATE_REPLAY_H_
#define GATE_REPLAY_H_

#include <functional>

#include "absl/status/statusor.h"
#include "engine/schedule.h"
#include "gate/options.h"

namespace model {
struct LoadedScenario;
}

namespace gate {

// Continues after a replay whose exit code is `simulated_code`, and returns the final one.
using AfterReplay = std::function<absl::StatusOr<int>(
    const model::LoadedScenario& scenario, const engine::ScheduleFile& file, int simulated_code)>;

// Replays the schedule of `options`, prints its timeline and writes the requested outputs. Returns
// kExitOk, kExitFailed or kExitDiverged, or an error if the schedule or an option cannot be used.
// If `then` is set, it takes the place of the outputs, unless the code diverges from the schedule.
absl::StatusOr<int> RunReplay(const ReplayOptions& options, const AfterReplay& then = nullptr);

}  // namespace gate

#endif  // GATE_REPLAY_H_
