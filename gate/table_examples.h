// Replays the examples of the durable-write table, and checks that they show what their row says.
//
// The check reads the steps of the replay, and none of the graphs from which the row was derived.
//
// See: docs/internals/design.md#deriving-the-table.

#ifndef GATE_TABLE_EXAMPLES_H_
#define GATE_TABLE_EXAMPLES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/table/table.pb.h"

namespace gate {

// Replays each example from its text, as `stopgap replay` would, and sets its timeline. Returns a
// message for each sentence with an example whose last stop is not between the row's first two
// columns. Errors: Internal if an example diverges; those of reading a schedule.
absl::StatusOr<std::vector<std::string>> ReplayExamples(model::WriteTable::Row& row);

}  // namespace gate

#endif  // GATE_TABLE_EXAMPLES_H_
