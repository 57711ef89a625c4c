// Writes the text of one row of the durable-write table.
//
// See: docs/internals/design.md#deriving-the-table.

#ifndef MODEL_TABLE_CELLS_H_
#define MODEL_TABLE_CELLS_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "model/table/recovery.h"
#include "model/table/rows.h"
#include "model/table/table.pb.h"

namespace model::table {

// Returns the text of a schedule that ends with `trail`.
using ScheduleWriter = std::function<std::string(const Graph& graph, const Trail& trail)>;

// The runs that a row describes. Nothing is owned.
struct RowScope {
  std::vector<Recoveries*> graphs = {};         // For the next action and the recovery.
  std::vector<Recoveries*> hazard_graphs = {};  // For the sentences with "never".
  // Only the stops with the fewest faults in each family, in the pass of the write, and no fault
  // while the process is down.
  bool simplest = false;
  ScheduleWriter schedule_of = nullptr;  // If set, the sentences get examples.
};

// Returns the stops of one graph at all writes that the title of `spec` describes, and the
// recoveries from them.
TableObservations::Row ObserveRow(RowSpec spec, Recoveries& graph);

// Returns what DescribeRow() says, or nullopt if it returns no row. Requires a scope without
// `simplest`.
std::optional<RowStatements> StatementsOf(const RowSpec& spec, const RowScope& scope);

// Returns a message for each of the statements about `spec` that the observations of other
// scenarios contradict.
std::vector<std::string> CounterexamplesOf(const RowSpec& spec, const RowStatements& statements,
                                           const std::vector<TableObservations>& observed);

// Returns the row, or nullopt if no explored run stops at a write that `spec` matches.
std::optional<WriteTable::Row> DescribeRow(const RowSpec& spec, const RowScope& scope);

}  // namespace model::table

#endif  // MODEL_TABLE_CELLS_H_
