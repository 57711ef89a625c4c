// A fault-injection campaign against one controller: the entry point of `stopgap try`.
//
// Call Begin, then Explore or Replay, then read the results through the accessors.

#ifndef LIVE_CAMPAIGN_H_
#define LIVE_CAMPAIGN_H_

#include <csignal>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "live/cause.h"
#include "live/oracles/oracle.h"
#include "live/system.h"
#include "live/worker_pool.h"
#include "model/engine/exploration.h"
#include "model/engine/path.h"

namespace live {

struct CampaignOptions {
  WorkerPoolOptions pool;                 // The campaign sets the wait callbacks.
  std::vector<std::string> workload;      // A label for each step: "--then-apply changed.yaml".
  std::vector<std::string> at_most_once;  // Substrings of Pod commands that must not repeat.
  bool thorough = false;                  // Inject all fault kinds, with no fault bound.
  bool busy = false;                      // Inject kBusyCluster even if not thorough.
  uint64_t snapshots_max = 1000;          // Limit on the number of distinct states.
  int64_t timer_max_ms = 12000;           // The search ignores timers that are due later.
  int64_t settle_ms = 10500;              // How long a difference must persist to be a bug.
};

class Campaign {
 public:
  explicit Campaign(CampaignOptions options);

  // Opens a sandbox and executes the reference runs. Errors: InvalidArgument if the input is
  // invalid or the controller fails without faults; Unavailable if the sandbox cannot execute a
  // run; Cancelled if interrupted.
  absl::Status Begin();

  // Injects faults, groups the failing runs by cause, and tries to reproduce each cause.
  void Explore();

  // Executes a recorded schedule. Returns FailedPrecondition if the controller diverges from it.
  absl::Status Replay(const model::Path& path);

  // Returns a one-line progress message.
  std::string Progress() const;

  // The reference run's health, also after Begin has failed because of the controller.
  const protocol::Health& health() const { return health_; }
  bool is_inconclusive() const { return !health_.errors().empty() || !health_.unmet().empty(); }
  // Whether Begin has succeeded.
  bool has_begun() const { return system_ != nullptr; }

  // These accessors require a successful Begin.
  const protocol::Opened& opened() const { return opened_; }
  const System& system() const { return *system_; }
  const Oracle& oracle() const { return *oracle_; }
  SnapshotStore& snapshots() { return snapshots_; }
  const std::vector<RunResult>& results() const { return system_->results(); }
  const std::vector<Cause>& causes() const { return causes_; }
  // How the requested cluster faults change the reference run's end state.
  const Differences& cluster_fault_effects() const { return cluster_fault_effects_; }
  const model::Exploration& exploration() const { return exploration_; }
  bool was_interrupted() const;

 private:
  bool Reproduces(const Cause& cause, size_t index);

  CampaignOptions options_;
  SnapshotStore snapshots_;
  WorkerPool pool_;
  protocol::Opened opened_;
  std::unique_ptr<Oracle> oracle_;
  std::unique_ptr<System> system_;
  model::Exploration exploration_;
  std::vector<Cause> causes_;
  Differences cluster_fault_effects_;
  protocol::Health health_;
  // The keys of the stages in which waiting let the reference run proceed.
  std::set<int32_t> slow_stages_;
};

}  // namespace live

#endif  // LIVE_CAMPAIGN_H_
