// `replay --debug`: runs one pass of a schedule where the script debug.gdb stops it.
//
// See: docs/gate/reference.md#stopping-in-a-debugger.

#ifndef GATE_DEBUG_H_
#define GATE_DEBUG_H_

#include <optional>

#include "absl/status/status.h"
#include "engine/schedule.h"
#include "model/search/replay.h"

namespace gate {

// Returns the pass that most likely went wrong: that of the first sign, or else of the violation,
// or else the last one of the run.
model::ChosenPass SuspectPassOf(const model::ReplayResult& result);

// Runs the pass of `step`, by default the suspect one. `result` is the replay of `file`. Errors: as
// model::RerunPass.
absl::Status RunPassForDebugger(const model::LoadedScenario& scenario,
                                const engine::ScheduleFile& file, const model::ReplayResult& result,
                                std::optional<int> step);

}  // namespace gate

#endif  // GATE_DEBUG_H_
