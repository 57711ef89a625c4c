// `stopgap witness`: shows the shortest trace in which a scenario reaches the given goals.

#ifndef CLI_WITNESS_WITNESS_H_
#define CLI_WITNESS_WITNESS_H_

#include "absl/status/statusor.h"
#include "cli/common/options.h"

namespace cli {

// Prints the trace and saves its schedule. Returns kExitOk if the goals are reached, kExitFailed if
// they are unreachable and kExitIncomplete at a limit. Returns an error for an invalid scenario or
// goal, or if the schedule cannot be saved.
absl::StatusOr<int> RunWitness(const WitnessOptions& options);

}  // namespace cli

#endif  // CLI_WITNESS_WITNESS_H_
