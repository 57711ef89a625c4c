// `stopgap replay` for simulator schedules: runs a recorded trace against the current code.

#ifndef GATE_REPLAY_H_
#define GATE_REPLAY_H_

#include "absl/status/statusor.h"
#include "engine/schedule.h"
#include "gate/options.h"

namespace gate {

// Replays `file`, prints its timeline and writes the requested outputs. Returns kExitOk,
// kExitFailed or kExitDiverged, or an error if the schedule or an option cannot be used.
absl::StatusOr<int> RunReplay(const ReplayOptions& options, const engine::ScheduleFile& file);

// Returns `error`, unless --bisect is set: then prints it and returns kExitDiverged, so that
// `git bisect run` skips a revision that cannot read the schedule.
absl::StatusOr<int> UnusableSchedule(const ReplayOptions& options, const absl::Status& error);

}  // namespace gate

#endif  // GATE_REPLAY_H_
