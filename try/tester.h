// Runs a search for each workload of a project. `try`, `replay`, `check`, `record` and `init`
// differ only in what they do with it.

#ifndef TRY_TESTER_H_
#define TRY_TESTER_H_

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
#include "try/project.h"
#include "try/regressions.h"
#include "try/results/environment.h"
#include "try/search/search.h"

namespace try_ {

class Tester {
 public:
  // Executes a search that has begun, or reports its reference run if that is inconclusive.
  using Body = absl::FunctionRef<absl::StatusOr<reports::Result>(Search&, const Environment&)>;
  // Receives an opened search. If it returns a result, there are no reference runs.
  using Shortcut =
      std::function<std::optional<absl::StatusOr<reports::Result>>(Search&, const Environment&)>;
  // Saves the last result of a search, which shows a new bug. Returns its replay command, or "".
  using BugSaver = std::function<std::string(Search&, const Environment&)>;

  explicit Tester(const TryOptions& options) : options_(options) {}

  // Builds the operator and installs the sandbox. Errors: InvalidArgument.
  absl::Status Prepare(config::File file);

  // Executes the reference runs, and returns the result of `body`. If they fail because of invalid
  // input or an interruption, prints that and returns a result without checks. A reference run that
  // fails or is inconclusive is saved, unless `schedule_dir` is empty.
  absl::StatusOr<reports::Result> Test(const config::Workload& workload, Body body,
                                       const Shortcut& shortcut = nullptr);
  // Tests all workloads: first their reference runs, and then their faults, by ExecutionOrder.
  // For each workload in the project's order, calls `finish`, which must
  // explore what is left. As with Test, some workloads end without `finish`.
  absl::StatusOr<std::vector<reports::Result>> TestAll(Body finish);
  // Makes each search call `save` before it announces a bug.
  void SaveBugsWith(BugSaver save) { save_bug_ = std::move(save); }
  // Sets the saved triggers of the searches that begin from now on. Only the first shard has any.
  void SetTriggers(TriggersByWorkload triggers) { triggers_ = std::move(triggers); }
  // Makes Test call `body` for any reference run that has failed.
  void IncludeFailures() { includes_failures_ = true; }

  // Returns the redacted result of a search, not yet concluded.
  reports::Result Collect(Search& search, const Environment& environment,
                          const std::vector<std::string>& schedules) const;

  // See SaveReference. Prints the paths, and returns that of the page, if there is one.
  std::string Save(Search& search, const Environment& environment, const std::string& title) const;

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
  void ReportReference(const config::Workload& workload, const absl::Status& status, Trial& trial);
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

// Returns Search::ProposeExpectations, without those that would reveal a secret value.
std::vector<std::string> ExpectationsToConfirm(Search& search, const Environment& environment);

// Erases the progress line of a terminal.
void ClearProgress();

// Prints the timeline and the last output of a history.
void PrintHistory(const RunResult& run, Search& search, const Environment& environment);

}  // namespace try_

#endif  // TRY_TESTER_H_
