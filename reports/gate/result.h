// Converts the gate's report to the Result that every output format is rendered from.

#ifndef REPORTS_GATE_RESULT_H_
#define REPORTS_GATE_RESULT_H_

#include "reports/result.pb.h"

namespace reports {

// Converts a gate report whose causes are gathered and whose verdict is set. The causes go to
// Result.causes and the rest of the report to Result.gate.
Result ResultOf(const GateReport& report);

}  // namespace reports

#endif  // REPORTS_GATE_RESULT_H_
