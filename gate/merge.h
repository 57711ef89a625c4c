// `stopgap merge`, which combines the results of gate shards, and the reader for saved gate
// results.

#ifndef GATE_MERGE_H_
#define GATE_MERGE_H_

#include <string>

#include "absl/status/statusor.h"
#include "gate/options.h"
#include "reports/report.pb.h"

namespace gate {

// Reports the shards as one gate run and returns its exit code. Missing shards make the result
// incomplete. Returns an error for unreadable, duplicate or incompatible shards.
absl::StatusOr<int> RunMerge(const reports::MergeOptions& options);

// Reads a file written by `gate --json`. Errors: as base::ReadFile, and InvalidArgument if it is
// not a gate result of the current version.
absl::StatusOr<reports::GateReport> ReadGateReport(const std::string& file);

// As ReadGateReport, but also rejects a result from a build that checks different properties.
absl::StatusOr<reports::GateReport> ReadCompatibleGateReport(const std::string& file);

}  // namespace gate

#endif  // GATE_MERGE_H_
