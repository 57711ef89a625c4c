// Finds the window of a row in a graph: the stops after the write in its first column, and before
// the write in its second.
//
// See: docs/internals/design.md#deriving-the-table.

#ifndef MODEL_TABLE_WINDOW_H_
#define MODEL_TABLE_WINDOW_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/table/recovery.h"
#include "model/table/rows.h"

namespace model::table {

// A write of a row, in one execution of a pass.
struct Occurrence {
  Recoveries* recoveries = nullptr;
  const Edge* edge = nullptr;
  size_t index = 0;  // Into Edge::writes.

  const StoredWrite& write() const { return edge->writes[index]; }
};

struct Stop {
  Recoveries* recoveries = nullptr;
  uint32_t node = 0;   // The state that it leaves.
  uint32_t first = 0;  // The state that a stop right after the row's write leaves.
  Trail trail;         // From the pass that makes the row's write to the stop.
};

const Node& NodeOf(const Recoveries* recoveries, uint32_t node);

bool IsOfSchema(const Recoveries* recoveries);

// Returns the writes that `spec` matches, with the fewest faults first. If `simplest`, returns only
// those with the fewest faults in their family.
std::vector<Occurrence> OccurrencesOf(const RowSpec& spec, const std::vector<Recoveries*>& graphs,
                                      bool simplest);

// Returns the write that ends the window in the pass of `occurrence`, or null if the pass ends
// first. It is the next one that the table names, other than a further write of the row.
const StoredWrite* NextWriteInPass(const RowSpec& spec, const Occurrence& occurrence);

// Returns the stops in the windows that `occurrences` open: first those in the same pass, and then,
// unless `simplest`, those in later passes.
std::vector<Stop> StopsOf(const RowSpec& spec, const std::vector<Occurrence>& occurrences,
                          bool simplest);

}  // namespace model::table

#endif  // MODEL_TABLE_WINDOW_H_
