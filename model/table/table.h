// Derives the durable-write table from an exploration: for each write, the next action and the
// recovery from a stop there.
//
// See: docs/internals/table.md.

#ifndef MODEL_TABLE_TABLE_H_
#define MODEL_TABLE_TABLE_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "model/check.h"
#include "model/table/table.pb.h"

namespace model {

struct TableRequest {
  std::string scenario_directory;
  CheckOptions options = {};  // Selects the design and timing.
  bool all = false;           // Add the sections of `table --all`.
  // Selects, by id, the rows whose sentences get examples. If empty, none do.
  std::function<bool(absl::string_view)> wants_examples = {};
  // Observations of any scenarios, against which to check the table of an Apply.
  std::vector<TableObservations> observed = {};
};

// Explores the table's scenarios in this process, which takes some seconds. Deterministic. A
// violated property is part of the result. Errors: InvalidArgument if a scenario cannot be loaded;
// otherwise those of table::ExploreGraph().
absl::StatusOr<WriteTable> DeriveTable(const TableRequest& request);

// Checks `scenario` like Check(), and also sets `observations` to the stops at the writes of the
// table of an Apply. Leaves them empty unless the design is the current one, the search is complete
// and the scenario meets the conditions that the table states.
absl::StatusOr<CheckResult> CheckAndObserve(const LoadedScenario& scenario, CheckOptions options,
                                            TableObservations& observations);

}  // namespace model

#endif  // MODEL_TABLE_TABLE_H_
