// Derives the durable-write table from an exploration: for each write, the next action and the
// recovery from a stop there.
//
// See: docs/internals/design.md#deriving-the-table.

#ifndef MODEL_TABLE_TABLE_H_
#define MODEL_TABLE_TABLE_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "model/search/explore.h"
#include "model/table/graph.h"
#include "model/table/table.pb.h"

namespace model {

struct TableRequest {
  std::string scenario_directory;
  CheckOptions options = {};  // Selects the design and timing.
  bool all = false;           // Add the sections of `table --all`.
  // Selects, by id, the rows whose sentences get examples. If empty, none do.
  std::function<bool(absl::string_view)> wants_examples = {};
};

// Returns the names of the scenarios from which the table is derived.
std::set<std::string> ScenariosOfTable(const TableRequest& request);

// Returns the ids that the table's rows can have, without exploring anything. A derived row, or one
// of `all`, exists only if some run makes its write.
std::vector<std::string> RowIdsOfTable(const TableRequest& request);

// Explores one of those scenarios, which takes about a second. Errors: InvalidArgument if it cannot
// be loaded; otherwise those of table::ExploreGraph().
absl::StatusOr<table::Graph> ExploreForTable(const TableRequest& request,
                                             const std::string& scenario);

// The results of ExploreForTable(), by scenario.
using TableGraphs = std::map<std::string, table::Graph>;

// Requires a graph for each of ScenariosOfTable(), and ignores any others. Deterministic. A
// violated property is part of the result. Errors: InvalidArgument if a scenario cannot be loaded.
// If `check` is given, it receives the statements of the table of an Apply.
absl::StatusOr<WriteTable> DeriveTable(const TableRequest& request, const TableGraphs& graphs,
                                       TableCheck* check = nullptr);

// Returns a message for each statement of `check`, which is about the current design, that the
// observations of any scenarios contradict.
std::vector<std::string> CounterexamplesOf(const TableCheck& check,
                                           const std::vector<TableObservations>& observed);

// Checks `scenario` like Check(), and also sets `observations` to the stops at the writes of the
// table of an Apply. Leaves them empty unless the design is the current one, the search is complete
// and the scenario meets the conditions that the table states.
absl::StatusOr<CheckResult> CheckAndObserve(const LoadedScenario& scenario, CheckOptions options,
                                            TableObservations& observations);

}  // namespace model

#endif  // MODEL_TABLE_TABLE_H_
