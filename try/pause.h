// `stopgap replay --pause-at N`: serves the cluster as it was after a step of a replayed run.

#ifndef CLI_TRY_PAUSE_H_
#define CLI_TRY_PAUSE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "cli/try/environment.h"
#include "live/campaign.h"

namespace cli {

// Restores the state after `step` of the campaign's last result, prints the path of a kubeconfig
// and blocks until SIGINT or SIGTERM. Errors: InvalidArgument if there is no such step; those of
// live::WorkerPool::Pause.
absl::Status PauseAt(uint32_t step, const Environment& environment, live::Campaign& campaign);

}  // namespace cli

#endif  // CLI_TRY_PAUSE_H_
