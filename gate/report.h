// `stopgap report`: tables generated from the gate's results.

#ifndef GATE_REPORT_H_
#define GATE_REPORT_H_

#include "absl/status/statusor.h"
#include "gate/options.h"

namespace gate {

// Prints, checks or updates the table selected by `options.kind` and returns the exit code. Returns
// an error if an input is invalid or an output cannot be written.
absl::StatusOr<int> RunReport(const ReportOptions& options);

// Checks or updates the generated reference pages and returns the exit code. Returns an error if a
// page cannot be written.
absl::StatusOr<int> RunReference(const ReferenceOptions& options);

}  // namespace gate

#endif  // GATE_REPORT_H_
