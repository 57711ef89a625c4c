// Decides the gate's overall verdict and exit code.

#ifndef GATE_VERDICT_H_
#define GATE_VERDICT_H_

#include "reports/report.pb.h"

namespace gate {

// Sets `report.verdict` and returns the exit code. The gate fails on a violation, hole or
// regression, and also when a pass would be meaningless: the canary was missed, a property, write
// or rule was never exercised, or the wrong family wrote a safety record. Failure takes precedence
// over an incomplete search, which takes precedence over an outdated file.
int Conclude(reports::GateReport& report);

}  // namespace gate

#endif  // GATE_VERDICT_H_
