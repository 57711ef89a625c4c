// The rows of the durable-write table, and the scenarios that are explored for them.
//
// A row selects writes, facts and hazards. It contains no result, so no entry here needs to change
// when the lifecycle recovers differently.

#ifndef MODEL_TABLE_ROWS_H_
#define MODEL_TABLE_ROWS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "model/table/graph.h"

namespace model::table {

// The writes that the title of a row describes, under the table's stated conditions. It is data and
// not a function, so that it cannot hide a case.
struct Subject {
  std::vector<Write> writes = {};
  bool any_release = false;  // Instead of `writes`: every write that sets `pendingLockRelease`.
  // The state just before the write, which the title must name. Without it, the write must serve
  // the claim of an Apply.
  std::optional<Literal> written_while = {};

  bool Includes(const StoredWrite& write) const;
};

struct RowSpec {
  std::string id;
  std::string title;  // The first column.
  // If set, the row is checked against these writes, whichever it has been derived from.
  std::optional<Subject> subject = {};
  std::function<bool(const StoredWrite&)> matches = {};  // The writes from which it is derived.
  Disturbances covers = {};
  // No run without faults makes the write, so the second column describes all that the row covers.
  bool needs_a_fault = false;
  // The Job runs within the window. So its end tells the recoveries apart, and not the state at the
  // restart, and they name no waits. Its `scenarios` are those in which the Job fails.
  bool spans_the_job = false;
  // If many writes can come next, the second column has those of its scenarios as examples.
  bool lists_later_writes = false;
  bool names_user_actions = false;       // Say so if a migration may need a user.
  bool says_if_repeated = false;         // Say whether recovery finds the write or repeats it.
  std::vector<Fact> stored = {};         // Stated if they are the same at all of those stops.
  std::optional<Hazard> invariant = {};  // Like `anywhere`, but it opens the cell.
  // Looked for in every run that continues from the stops, and in every run, respectively.
  std::vector<Hazard> afterwards = {};
  std::vector<Hazard> anywhere = {};
  std::vector<std::string> scenarios = {};         // In addition to PlainScenarios().
  std::vector<std::string> hazard_scenarios = {};  // Needed only for its hazards.
};

// Returns the rows of an Apply, in the order of their writes, for a design with `concessions`:
// those of the page "Mutation lifecycle", and those of the Lease and of the Job's create.
std::vector<RowSpec> ApplyRows(const Concessions& concessions);

// Returns a note for each of those rows that differs from its row on that page.
std::vector<std::string> DifferencesFromThePage(const Concessions& concessions);

// Returns a row for each declared write that may get one. The table of an Apply has those that an
// Apply without faults makes. They do not end the windows of ApplyRows().
std::vector<RowSpec> DerivedRows();

// Returns the row of a known window of a design.
RowSpec RowOf(KnownWindow window);

// Returns the row of --all for one write of one kind of claim.
RowSpec RowOf(Write write, ClaimKind claim);

// Returns the scenarios of every row: both families, with and without an approval.
std::vector<std::string> PlainScenarios();

// Returns the scenarios that --all adds, to reach every write.
std::vector<std::string> FurtherScenarios();

// Returns the number of faults, besides one stop, with which the table explores `scenario`.
uint32_t FaultsMaxOf(const std::string& scenario);

}  // namespace model::table

#endif  // MODEL_TABLE_ROWS_H_
