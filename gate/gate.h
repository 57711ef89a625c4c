// `stopgap gate`: model-checks the scenarios and fails if any property is violated.

#ifndef GATE_GATE_H_
#define GATE_GATE_H_

#include "absl/status/statusor.h"
#include "gate/options.h"

namespace gate {

// Explores the selected scenarios, prints the report, writes the requested files and returns the
// exit code. Returns an error, before exploring, for an invalid scenario, option or output path.
absl::StatusOr<int> RunGate(const GateOptions& options);

}  // namespace gate

#endif  // GATE_GATE_H_
