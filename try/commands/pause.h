// `replay --pause-at N` and `check --pause`: serve the cluster as it was after a step of a run.

#ifndef TRY_COMMANDS_PAUSE_H_
#define TRY_COMMANDS_PAUSE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "try/results/output.h"

namespace try_ {

// Restores the state after `step` of the run, prints the path of a kubeconfig
// and blocks until SIGINT or SIGTERM. Errors: InvalidArgument if there is no such step; those of
// WorkerPool::Pause.
absl::Status PauseAt(uint32_t step, const RunRecord& run, Session& session, const Output& output);

}  // namespace try_

#endif  // TRY_COMMANDS_PAUSE_H_
