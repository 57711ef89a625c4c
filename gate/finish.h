// The last phase of `gate` and `merge`: turns the scenario results into a verdict and reports.

#ifndef GATE_FINISH_H_
#define GATE_FINISH_H_

#include <string>

#include "gate/options.h"
#include "reports/report.pb.h"

namespace gate {

struct FinishOptions {
  std::string schedule_dir;
  std::string against = {};  // A baseline build to compare violations with; empty for none.
  reports::OutputFiles outputs;
  bool filtered = false;  // The run selected or altered scenarios: skip the regression schedules.
};

// Runs the gate-wide checks (coverage, documents, regressions), groups violations by cause, saves
// their schedules, prints the report and writes the output files. Returns the exit code.
int FinishGate(const FinishOptions& options, reports::GateReport report);

}  // namespace gate

#endif  // GATE_FINISH_H_
