// The sandboxes, snapshots and settings that all phases of the search in one workload use.
// See: docs/internals/try.md#phases

#ifndef TRY_SEARCH_SESSION_H_
#define TRY_SEARCH_SESSION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "try/search/cause.h"
#include "try/search/environment.h"
#include "try/search/judging_runner.h"
#include "try/search/planner.h"
#include "try/search/schedule.pb.h"
#include "try/search/worker_pool.h"

namespace try_ {

struct ShardOptions {
  uint32_t number = 1;  // From 1 to `count`.
  uint32_t count = 1;
};

// A run of an earlier finding, to be executed again.
struct SavedTrigger {
  schedule::Trigger trigger;
  reports::TriggerReport report = {};    // It is executed only if the outcome is `undecided`.
  std::string finding_id = {};           // A rule that accepts this id does not apply to it.
  Severity severity = Severity::kError;  // It fails with a difference that is at least this severe.
  uint32_t seeds = 1;
};

class Session;
struct SearchView;

// Follows a search for the user, and ends it when the time is up. By default it does nothing.
class Listener {
 public:
  virtual ~Listener() = default;

  // Follows each poll of the sandboxes; see ProgressOf.
  virtual void OnProgress(Session&) {}
  // Receives the title of a difference before the oracles execute further runs to judge it.
  virtual void OnSuspicion(Session&, const std::string& /*title*/) {}
  // Receives the first run that shows each bug, as the only result and cause of a search.
  virtual void OnBug(const SearchView&) {}
  // Precedes each run of the search or of the oracles. Once it returns true, the remaining runs are
  // untested.
  virtual bool IsOutOfTime() { return false; }
};

struct SearchOptions {
  WorkerPoolOptions pool;  // Its OpenRequest has the campaign.
  ShardOptions shard = {};
  std::vector<SavedTrigger> triggers = {};
  Environment environment = Environment({});  // That of the campaign's `env`.
  bool announces_bugs = true;
  bool derives_edits = true;  // False if an earlier workload has the same samples.
  // Whether CI may publish the output. It then has no text of a log, and no field but those that
  // differ, since either may hold a Secret in any encoding.
  bool is_for_upload = false;
  Listener* listener = nullptr;  // If set, it must outlive the session.
};

// The work in progress, for the line that reports it.
struct Activity {
  enum class Phase : uint8_t { kReference, kSavedTriggers, kFaults };
  Phase phase = Phase::kReference;
  size_t runs_done = 0;
  size_t runs_queued = 0;
  size_t extra_runs = 0;  // See ExtraRunsForLongFaults.
  // Set while the oracles may execute further runs.
  std::optional<uint64_t> runs_before_check = {};
  std::string suspicion = {};  // The title of the first difference that they are judging.
};

// The runs from which the output may quote, and whose Secrets it must therefore hide.
struct QuotedRuns {
  const RunRecord* reference = nullptr;
  std::vector<const RunRecord*> differing = {};
  const RunRecord* last = nullptr;
  Texts values = {};  // Of their differences.

  void Add(const RunResult& result);
};

class Session {
 public:
  explicit Session(SearchOptions options);

  // Opens a sandbox, which every phase needs. Errors: InvalidArgument for an invalid rule; those of
  // WorkerPool::Open.
  absl::Status Open();

  const SearchOptions& options() const { return options_; }
  const config::Campaign& campaign() const { return options_.pool.open.campaign(); }
  const protocol::Opened& opened() const { return opened_; }  // Empty until Open succeeds.
  bool was_interrupted() const;

  Listener& listener() { return options_.listener != nullptr ? *options_.listener : silent_; }
  WorkerPool& pool() { return pool_; }
  const WorkerPool& pool() const { return pool_; }
  JudgingRunner& judging_runner() { return judging_runner_; }
  SnapshotStore& snapshots() { return snapshots_; }
  Activity& activity() { return activity_; }
  QuotedRuns& quoted() { return quoted_; }

 private:
  WorkerPoolOptions PoolOptions();

  const SearchOptions options_;
  Listener silent_;
  SnapshotStore snapshots_;
  WorkerPool pool_;
  JudgingRunner judging_runner_;
  protocol::Opened opened_;
  Activity activity_;
  QuotedRuns quoted_;
};

// Identifies all settings other than the name and the steps.
std::string InstallationOf(config::Campaign campaign);

PlannerOptions PlannerOptionsOf(const Session& session);

// Rounds a duration up to seconds, or a long one to minutes: "7m".
std::string Approximately(int64_t ms);

// Estimates the real time that the queued runs take, and the rest of a judgement in progress.
int64_t RemainingMs(Session& session);

// Returns a one-line progress message. `others_ms` is RemainingMs of the other workloads.
std::string ProgressOf(Session& session, int64_t others_ms = 0);

}  // namespace try_

#endif  // TRY_SEARCH_SESSION_H_
