// Builds a Result (result.proto), the one message that every output format is rendered from.

#ifndef REPORTS_RESULT_H_
#define REPORTS_RESULT_H_

#include <cstdint>
#include <string>

#include "reports/result.pb.h"

namespace reports {

// The format version of Result. Increment it when a field is renamed, removed or changes meaning.
inline constexpr uint32_t kResultVersion = 3;

// The verdicts of a replayed schedule.
inline constexpr char kHolds[] = "holds";
inline constexpr char kViolated[] = "violated";
inline constexpr char kDiverged[] = "diverged";  // The code no longer offers the recorded steps.

// Returns an empty result of the current version for a command such as "stopgap try".
Result NewResult(const std::string& command);

// Converts a gate report whose causes are gathered and whose verdict is set. The causes go to
// Result.causes and the rest of the report to Result.gate.
Result ResultOf(const GateReport& report);

// Appends a named count to `result.figures`.
void AddFigure(const std::string& name, uint64_t value, Result& result);

// Returns a count with a regular English noun: "1 fault", "2 faults".
std::string Plural(uint64_t count, const std::string& noun);

}  // namespace reports

#endif  // REPORTS_RESULT_H_
