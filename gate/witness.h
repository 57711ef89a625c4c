// `stopgap witness`: shows the shortest trace in which a scenario reaches the given goals.

#ifndef GATE_WITNESS_H_
#define GATE_WITNESS_H_

#include "absl/status/statusor.h"
#include "gate/options.h"

namespace gate {

// Prints the trace and saves its schedule. Returns kExitOk if the goals are reached, kExitFailed if
// they are unreachable and kExitIncomplete at a limit. Returns an error for an invalid scenario or
// goal, or if the schedule cannot be saved.
absl::StatusOr<int> RunWitness(const WitnessOptions& options);

}  // namespace gate

#endif  // GATE_WITNESS_H_
