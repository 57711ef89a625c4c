// `stopgap table`: prints, checks or updates the durable-write table, or replays one of its rows.

#ifndef GATE_TABLE_H_
#define GATE_TABLE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "gate/options.h"

namespace gate {

// Returns the exit code. Errors: InvalidArgument for an unknown design or row, or a scenario that
// cannot be loaded; those of writing a file.
absl::StatusOr<int> RunTable(const TableOptions& options);

// Derives the table of an Apply, which takes some seconds, and returns messages about the rows of
// docs/gate/durable-writes.md that differ. Empty if the page is up to date.
std::vector<std::string> StaleTableRows();

}  // namespace gate

#endif  // GATE_TABLE_H_
