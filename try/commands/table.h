// The part of `try`, `merge` and `check` that makes, compares and replays the durable-write table.
// See: docs/try/table.md

#ifndef TRY_COMMANDS_TABLE_H_
#define TRY_COMMANDS_TABLE_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/result.pb.h"
#include "try/commands/options.h"
#include "try/commands/tester.h"

namespace try_ {

// Collects the drafts of one invocation of `try`.
class TableMaker {
 public:
  // Reads the checked-in table. `tester` must be prepared. The arguments must outlive the maker.
  // Errors: InvalidArgument if a flag would overwrite that table, or another file, with less.
  static absl::StatusOr<TableMaker> Prepare(const TryOptions& options, Tester& tester);

  // The table always has the default seed. For a workload with another one, this makes its runs.
  absl::Status RunWithDefaultSeed(const config::Workload& workload);

  // Sets Trial::table and adds its runs to the plan, if the trial is to make them.
  void Require(Trial& trial, Plan& plan) const;

  // Adds the workload's draft to its result, if there is one.
  void AddDraft(const Trial& trial, const Exploration& exploration, reports::Result& result) const;

 private:
  TableMaker(const TryOptions& options, Tester& tester) : options_(&options), tester_(&tester) {}

  const TryOptions* options_;
  Tester* tester_;
  bool is_wanted_ = false;
  std::string reason_to_skip_;    // The flag because of which a checked-in table is not compared.
  reports::TableDraft settings_;  // The fields that all workloads share.
  std::map<std::string, reports::TableDraft> separate_;  // Of RunWithDefaultSeed.
};

// Returns an error if `file` has other content than a table, which writing one would destroy.
absl::Status CheckTableFile(const std::string& file);

// Sets the table of the concluded result `all` from the drafts of its `workloads`, if each has one.
// A difference from the checked-in table changes the verdict, unless `output` names that file.
// Returns a line for the terminal, or "".
std::string ConcludeTable(const std::vector<reports::Result>& workloads, const std::string& output,
                          reports::Result& all);

// Prints the runs and the rows of the writes that `check --write` names, and returns the exit code.
absl::StatusOr<int> ReplayWrites(const CheckOptions& options, Tester& tester);

}  // namespace try_

#endif  // TRY_COMMANDS_TABLE_H_
