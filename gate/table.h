// `stopgap table`: prints, checks or updates the durable-write table, or replays one of its rows.

#ifndef GATE_TABLE_H_
#define GATE_TABLE_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "gate/options.h"
#include "model/table/table.h"
#include "reports/report.pb.h"

namespace gate {

// Returns the exit code. Errors: InvalidArgument for an unknown design or row, or a scenario that
// cannot be loaded; those of writing a file.
absl::StatusOr<int> RunTable(const TableOptions& options);

// Explores `scenarios` in up to `parallel` worker processes. Errors: Cancelled if `keep_going` is
// set and returns false; Internal if a worker dies; otherwise that of model::ExploreForTable() for
// the first scenario, by name, that has one.
absl::StatusOr<model::TableGraphs> ExploreInWorkers(
    model::TableRequest request, const std::set<std::string>& scenarios, int parallel,
    const std::function<bool()>& keep_going = nullptr);

// Derives the table from `graphs`, and prints, checks or saves it. Returns the exit code.
absl::StatusOr<int> ShowTable(const TableOptions& options, const model::TableGraphs& graphs);

// Derives the table of an Apply, replays its examples, and sets `table_check` in `report`. Marks
// the report as interrupted instead if `keep_going` is set and returns false.
void PrepareTableCheck(int parallel, const std::function<bool()>& keep_going,
                       reports::GateReport& report);

// Requires `table_check`. Adds to `report` the stops of its scenarios that contradict a sentence,
// the sentences whose example stops outside its row's window, and the rows in which the checked-in
// page differs.
void CheckTable(reports::GateReport& report);

}  // namespace gate

#endif  // GATE_TABLE_H_
