// The last phase of `gate` and `merge`: turns the scenario results into a verdict and reports.

#ifndef GATE_FINISH_H_
#define GATE_FINISH_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "gate/options.h"
#include "reports/result.pb.h"

namespace gate {

struct FinishOptions {
  std::string schedule_dir;
  reports::OutputFiles outputs;
  std::optional<reports::Shard> shard = {};
  bool verbose = false;
  bool writes_order = false;  // Update scenarios/order.txt after a complete, full gate.
  int parallel = 1;           // For the scenarios of the table.
  std::function<bool()> keep_going = nullptr;  // If set, returning false cancels them.
};

// Runs the gate-wide checks (coverage and documents), groups violations by cause, saves
// their schedules, prints the report and writes the output files. Returns the exit code.
int FinishGate(const FinishOptions& options, reports::GateReport report);

// The same for the result of reports::MergeShards. Errors: InvalidArgument if the shards come from
// a build with other properties, or were to cover all scenarios but lack one of this checkout.
absl::StatusOr<int> FinishMerged(const reports::MergeOptions& options, reports::GateReport merged);

}  // namespace gate

#endif  // GATE_FINISH_H_
