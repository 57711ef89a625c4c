// `stopgap replay --live`: compares a simulator schedule with the real system.

#ifndef OPERATOR_CONFORMANCE_COMMAND_H_
#define OPERATOR_CONFORMANCE_COMMAND_H_

#include "absl/status/statusor.h"
#include "engine/schedule.h"
#include "model/scenarios/scenario.h"

namespace conformance {

// Repeats `file` live and prints the comparison. Returns `simulated_code` if both systems agree,
// kExitDiverged if they differ, and kExitIncomplete if a step cannot be done live. Errors: the
// programs are not installed, or the sandbox fails.
absl::StatusOr<int> RunLiveReplay(const model::LoadedScenario& scenario,
                                  const engine::ScheduleFile& file, int simulated_code);

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_COMMAND_H_
