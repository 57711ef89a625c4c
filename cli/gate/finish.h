// What a gate does when everything was explored, and `merge` with what several gates explored.

#ifndef CLI_GATE_FINISH_H_
#define CLI_GATE_FINISH_H_

#include <string>

#include "cli/common/outputs.h"
#include "reports/report.pb.h"

namespace cli {

struct Ending {
  std::string folder = "schedules";  // Where the schedules of causes are saved.
  std::string against;               // A build that knows how it should be; empty: there is none.
  Outputs outputs;
  // Another gate will put this part together with others.
  bool is_part = false;
  // Scenarios were named, so schedules of others that were kept are left alone.
  bool is_of_some = false;
};

// Totals the report, holds it to what it has to reach and to the documents, gathers its causes,
// prints all that and writes the files. `report` says what was asked for. Returns the exit code.
int EndGate(const Ending& ending, reports::GateReport& report);

}  // namespace cli

#endif  // CLI_GATE_FINISH_H_
