// `stopgap table`: prints, checks or updates the durable-write table, or replays one of its rows.

#ifndef GATE_TABLE_H_
#define GATE_TABLE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "gate/options.h"
#include "reports/report.pb.h"

namespace gate {

// Returns the exit code. Errors: InvalidArgument for an unknown design or row, or a scenario that
// cannot be loaded; those of writing a file.
absl::StatusOr<int> RunTable(const TableOptions& options);

// Derives the table of an Apply. Adds to `report` the stops of its scenarios that contradict a
// sentence, and the rows in which the checked-in page differs.
void CheckTable(reports::GateReport& report);

// Returns the number of sentences in the checked-in table, all of which CheckTable() checks.
uint32_t SentencesOfTable();

}  // namespace gate

#endif  // GATE_TABLE_H_
