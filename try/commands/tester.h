// Runs a search for each workload of a project. `try`, `replay`, `check`, `record` and `init`
// differ only in what they do with it.

#ifndef TRY_COMMANDS_TESTER_H_
#define TRY_COMMANDS_TESTER_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/temp_directory.h"
#include "try/commands/project.h"
#include "try/commands/regressions.h"
#include "try/results/output.h"
#include "try/search/executor.h"

namespace try_ {

class Tester {
 public:
  // Continues after a reference run that has succeeded or is inconclusive.
  using Body =
      absl::FunctionRef<absl::StatusOr<reports::Result>(const Reference&, Session&, const Output&)>;
  // Receives an opened session. If it returns a result, there are no reference runs.
  using Shortcut =
      std::function<std::optional<absl::StatusOr<reports::Result>>(Session&, const Output&)>;
  // Reports a search that is over.
  using Reporter = absl::FunctionRef<reports::Result(const SearchView&, const Output&)>;
  // Saves the only cause of a search, which is a new bug. Returns its replay command, or "".
  using BugSaver = std::function<std::string(const SearchView&, const Output&)>;

  explicit Tester(const TryOptions& options) : options_(options) {}

  // Builds the operator and installs the sandbox. Errors: InvalidArgument.
  absl::Status Prepare(config::File file);

  // Executes the reference runs, and returns the result of `body`. If they fail because of invalid
  // input or an interruption, prints that and returns a result without checks. A reference run that
  // fails or is inconclusive is saved, unless `schedule_dir` is empty.
  absl::StatusOr<reports::Result> Test(const config::Workload& workload, Body body,
                                       const Shortcut& shortcut = nullptr);
  // The same without reference runs.
  absl::StatusOr<reports::Result> UseSandbox(
      const config::Workload& workload,
      absl::FunctionRef<absl::StatusOr<reports::Result>(Session&, const Output&)> use);
  // Tests all workloads: first their reference runs, and then their faults, by ExecutionOrder.
  // Calls `report` for each in the project's order. As with Test, some end without that call.
  absl::StatusOr<std::vector<reports::Result>> TestAll(Reporter report);
  // Makes each search call `save` before it announces a bug.
  void SaveBugsWith(BugSaver save) { save_bug_ = std::move(save); }
  // Sets the saved triggers of the searches that begin from now on. Only the first shard has any.
  void SetTriggers(TriggersByWorkload triggers) { triggers_ = std::move(triggers); }
  // Makes Test call `body` for any reference run that has failed.
  void IncludeFailures() { includes_failures_ = true; }

  // Returns the redacted result of a search, not yet concluded.
  reports::Result Collect(const SearchView& search, const Output& output,
                          const std::vector<std::string>& schedules) const;

  // See SaveReference. Prints the paths, and returns that of the page, if there is one.
  std::string Save(const SearchView& search, const Output& output, const std::string& title) const;

  Project& project() { return project_; }
  const std::optional<reports::Shard>& shard() const { return shard_; }

 private:
  struct Installation;
  struct Trial;

  std::shared_ptr<Installation> InstallationFor(const config::Campaign& campaign);
  std::vector<RunIndex> QueuePlans();
  void TakeTurns(const std::vector<RunIndex>& order);
  void WarnOnce(const std::string& line);
  int64_t RemainingMsExcept(const Trial& current) const;
  absl::StatusOr<std::unique_ptr<Trial>> Begin(const config::Workload& workload,
                                               const std::string& prefix, const Shortcut& shortcut);
  void ReportReference(const config::Workload& workload, Trial& trial);
  void Announce(const RunResult& bug, Trial& trial);
  SearchOptions SearchOptionsFor(const config::Campaign& campaign,
                                 const Environment& environment) const;

  const TryOptions& options_;
  const base::TempDirectory scratch_;
  const base::TempDirectory shared_;  // Holds a directory for each installation.
  SpareSandboxes spares_;
  std::map<std::string, std::weak_ptr<Installation>> installations_;  // By InstallationOf.
  std::shared_ptr<Installation> last_installation_;  // The next workload may have it too.
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  std::optional<reports::Shard> shard_;
  Project project_;
  WorkerPoolOptions pool_;
  std::vector<Trial*> planned_;  // The unfinished ones of TestAll that have a plan.
  BugSaver save_bug_;
  TriggersByWorkload triggers_;
  std::set<std::string> warned_;
  Roots announced_;  // Of the bugs of all workloads so far.

  bool includes_failures_ = false;
};

// Returns ProposeExpectations, without those that would reveal a secret value.
std::vector<std::string> ExpectationsToConfirm(const Reference& reference, Session& session,
                                               const Output& output);

// Erases the progress line of a terminal.
void ClearProgress();

}  // namespace try_

#endif  // TRY_COMMANDS_TESTER_H_
