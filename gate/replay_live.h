// `stopgap replay --live`: holds a simulator schedule to the real system.

#ifndef GATE_REPLAY_LIVE_H_
#define GATE_REPLAY_LIVE_H_

#include "absl/status/statusor.h"
#include "engine/schedule.h"
#include "model/scenarios/scenario.h"

namespace gate {

// Repeats `file` live and prints the comparison. Returns `simulated_code` if both systems agree,
// kExitDiverged if they differ, and kExitIncomplete if a step cannot be done live. Errors: the
// programs are not installed, or the sandbox fails.
absl::StatusOr<int> RunLiveReplay(const model::LoadedScenario& scenario,
                                  const engine::ScheduleFile& file, int simulated_code);

}  // namespace gate

#endif  // GATE_REPLAY_LIVE_H_
