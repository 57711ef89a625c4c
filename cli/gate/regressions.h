// Schedules that once showed a mistake and were kept: scenarios/regressions/. A gate runs each of
// them again, however many faults it has, so that what was mended stays so.

#ifndef CLI_GATE_REGRESSIONS_H_
#define CLI_GATE_REGRESSIONS_H_

#include <string>

#include "absl/status/status.h"
#include "model/check.h"
#include "reports/report.pb.h"

namespace cli {

// What a replayed schedule says of the code as it is now, in one line.
std::string Conclusion(const model::ScheduleFile& file, const model::ReplayResult& result);

// "holds", "broken" or "cannot be compared".
const char* VerdictName(model::ReplayResult::Outcome says);

// Keeps a run that holds now, as it goes now, under a name of its own; one that is kept already is
// renewed from its own file. Errors: FailedPrecondition when it does not hold; AlreadyExists when
// another run has the name; or what is wrong with the name or the file, in one line.
absl::Status Keep(const std::string& name, const std::string& from,
                  const model::ReplayResult& result);

// Runs every schedule that was kept, and adds what came of it.
void ReplayKept(reports::GateReport& report);

}  // namespace cli

#endif  // CLI_GATE_REGRESSIONS_H_
