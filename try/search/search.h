// The search for bugs in one workload: injects faults, and groups the failing runs by cause.
//
// Call Begin, then Explore or Replay, then read the results through the accessors.

#ifndef TRY_SEARCH_SEARCH_H_
#define TRY_SEARCH_SEARCH_H_

#include <csignal>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/path.h"
#include "try/oracles/oracle.h"
#include "try/search/cause.h"
#include "try/search/horizon.h"
#include "try/search/known.h"
#include "try/search/system.h"
#include "try/search/worker_pool.h"

namespace try_ {

struct SearchOptions {
  WorkerPoolOptions pool;    // Its OpenRequest has the campaign.
  KnownFindings known = {};  // Explore forms no causes from their histories.
  ShardOptions shard = {};
  // Called before each run of the search. Once it returns true, the remaining runs are untested.
  std::function<bool()> is_out_of_time = [] { return false; };
};

class Search {
 public:
  explicit Search(SearchOptions options);

  // Opens a sandbox and executes the reference runs. Errors: InvalidArgument if the input is
  // invalid or the controller fails without faults; Unavailable if the sandbox cannot execute a
  // run; Cancelled if interrupted.
  absl::Status Begin();

  // Injects faults, groups the failing runs by cause, and executes their schedules again. The
  // first result of each cause is then the one that reproduced most often.
  void Explore();

  // Executes a recorded schedule, several times unless it fails at once. The last result is the
  // execution to show. Returns FailedPrecondition if the controller always diverges from it.
  absl::Status Replay(const engine::Path& path);

  // See WorkerPool::Pause.
  absl::StatusOr<std::string> Pause(const std::string& snapshot) { return pool_.Pause(snapshot); }

  // Returns a one-line progress message.
  std::string Progress() const;

  // The reference run's health, also after Begin has failed because of the controller.
  const protocol::Health& health() const { return health_; }
  bool is_inconclusive() const { return !health_.errors().empty() || !health_.unmet().empty(); }
  // Whether Begin has succeeded.
  bool has_begun() const { return reference_ != nullptr; }

  const SearchOptions& options() const { return options_; }
  const config::Campaign& campaign() const { return options_.pool.open.campaign(); }
  const Shard& shard() const { return shard_; }

  // These accessors require a successful Begin.
  const protocol::Opened& opened() const { return opened_; }
  const RunRecord& reference() const { return *reference_; }
  // The label of each write of the reference run.
  const std::vector<std::string>& labels() const { return labels_; }
  const KnownFindings& known() const { return options_.known; }
  const WorkerPool& pool() const { return pool_; }
  const Oracle& oracle() const { return *oracle_; }
  SnapshotStore& snapshots() { return snapshots_; }
  const std::vector<RunResult>& results() const { return results_.checked; }
  const std::vector<UntestedFault>& untested() const { return results_.untested; }
  // Sandbox errors and limits that left part of the search unexecuted.
  const std::vector<std::string>& incomplete() const { return results_.incomplete; }
  const std::vector<Cause>& causes() const { return causes_; }
  // How the requested cluster faults change the reference run's end state.
  const Differences& cluster_fault_effects() const { return cluster_fault_effects_; }
  // A write that Explore found only beyond the horizon.
  const std::optional<LateWrite>& late_write() const { return late_write_; }
  uint64_t states() const { return states_; }
  bool was_interrupted() const;

 private:
  PlannerOptions Plan() const;
  absl::Status CheckOldVersion();
  void Confirm(Cause& cause);
  bool Reproduces(const Cause& cause, size_t result, uint32_t attempt);

  SearchOptions options_;
  SnapshotStore snapshots_;
  WorkerPool pool_;
  protocol::Opened opened_;
  std::unique_ptr<Oracle> oracle_;
  const RunRecord* reference_ = nullptr;
  std::vector<std::string> labels_;
  Shard shard_;
  SearchResults results_;
  uint64_t states_ = 0;
  std::vector<Cause> causes_;
  Differences cluster_fault_effects_;
  std::optional<LateWrite> late_write_;
  protocol::Health health_;
};

}  // namespace try_

#endif  // TRY_SEARCH_SEARCH_H_
