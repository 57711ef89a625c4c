// What `try`, `replay`, `check`, `record` and `init` share: it builds the project, opens a sandbox
// for each workload, and executes its reference runs.

#ifndef TRY_COMMANDS_TESTER_H_
#define TRY_COMMANDS_TESTER_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/temp_directory.h"
#include "try/commands/progress.h"
#include "try/commands/project.h"
#include "try/commands/regressions.h"
#include "try/results/output.h"
#include "try/search/executor.h"
#include "try/table/draft.h"

namespace try_ {

// What the workloads with the same InstallationOf share.
struct Installation {
  explicit Installation(const std::string& parent) : directory({parent}) {}

  const base::TempDirectory directory;  // For snapshots and logs.
};

// One workload in its sandboxes. It must not outlive its Tester.
struct Trial {
  Trial(const config::Workload& workload, std::shared_ptr<Installation> shared,
        SearchOptions options)
      : entry(workload.entry), installation(std::move(shared)), session(std::move(options)) {}

  const std::string entry;  // See config::Workload.
  const std::shared_ptr<Installation> installation;
  Session session;
  const Output output{session};
  Reference reference;
  std::optional<Executor> executor;  // Only `try` has one.
  std::optional<TableRuns> table;    // Set if the executor makes them.
  // Set if the input is invalid, the controller fails without faults, or the user has interrupted
  // it. The reason has then been printed, and this result has no checks.
  std::optional<reports::Result> untested;
};

class Tester {
 public:
  explicit Tester(const TryOptions& options) : options_(options), progress_(options) {}

  // Builds the operator and installs the sandbox. Errors: InvalidArgument.
  absl::Status Prepare(config::File file);

  // Opens a sandbox with the workload's initial objects, or sets Trial::untested. Only the first
  // shard executes the saved `triggers`.
  absl::StatusOr<std::unique_ptr<Trial>> Open(const config::Workload& workload,
                                              std::vector<SavedTrigger> triggers = {},
                                              bool announces_bugs = true);

  // Sets Trial::reference, unless the trial is untested. A reference run that fails or is
  // inconclusive is printed, and saved unless `schedule_dir` is empty.
  void RunReference(Trial& trial);

  // Returns the redacted result of a search, not yet concluded.
  reports::Result Collect(const SearchView& search,
                          const std::vector<std::string>& schedules = {}) const;

  // See SaveReference. Prints the paths, and returns that of the page, if there is one.
  std::string Save(const SearchView& search, const std::string& title) const;

  Project& project() { return project_; }
  Progress& progress() { return progress_; }
  const std::optional<reports::Shard>& shard() const { return shard_; }

 private:
  std::shared_ptr<Installation> InstallationFor(const config::Campaign& campaign);
  SearchOptions SearchOptionsFor(const config::Campaign& campaign);
  void ReportReference(Trial& trial);

  const TryOptions& options_;
  Progress progress_;
  const base::TempDirectory scratch_;
  const base::TempDirectory shared_;  // Holds a directory for each installation.
  SpareSandboxes spares_;
  std::map<std::string, std::weak_ptr<Installation>> installations_;  // By InstallationOf.
  std::shared_ptr<Installation> last_installation_;  // The next workload may have it too.
  std::optional<reports::Shard> shard_;
  Project project_;
  WorkerPoolOptions pool_;
};

// Returns ProposeExpectations, without those that would reveal a secret value.
std::vector<std::string> ExpectationsToConfirm(const Reference& reference, Session& session);

}  // namespace try_

#endif  // TRY_COMMANDS_TESTER_H_
