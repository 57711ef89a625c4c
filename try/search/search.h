// The search for bugs in one workload: injects faults, and groups the failing runs by cause.
//
// Call Open and Begin, then Explore or Replay, then read the results through the accessors. To
// take turns with other searches, call Prepare, Queue, ExploreFirst and Suspend before Explore.

#ifndef TRY_SEARCH_SEARCH_H_
#define TRY_SEARCH_SEARCH_H_

#include <csignal>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "try/oracles/health.h"
#include "try/oracles/oracle.h"
#include "try/oracles/success.h"
#include "try/search/cause.h"
#include "try/search/horizon.h"
#include "try/search/judging_runner.h"
#include "try/search/order.h"
#include "try/search/plan.h"
#include "try/search/schedule.pb.h"
#include "try/search/upgrade.h"
#include "try/search/worker_pool.h"

namespace try_ {

struct ShardOptions {
  uint32_t number = 1;  // From 1 to `count`.
  uint32_t count = 1;
};

// A history of an earlier finding, to be executed again.
struct SavedTrigger {
  schedule::Trigger trigger;
  reports::TriggerReport report = {};    // It is executed only if the outcome is `undecided`.
  std::string finding_id = {};           // A rule that accepts this id does not apply to it.
  Severity severity = Severity::kError;  // It fails with a difference that is at least this severe.
  uint32_t seeds = 1;
};

struct SearchOptions {
  WorkerPoolOptions pool;  // Its OpenRequest has the campaign.
  ShardOptions shard = {};
  std::vector<SavedTrigger> triggers = {};  // For Replay and Prepare.
  std::optional<size_t> runs_max = {};  // Execute only this many runs from the start of the plan.
  FirstSteps* first_steps =
      nullptr;  // If set, runs are shared with the other searches that use it.
  // Receives a line for each new bug.
  std::function<void(const std::string&)> announce = [](const std::string&) {};
  // Receives the title of a difference before the oracles execute further runs to judge it.
  std::function<void(const std::string&)> suspect = [](const std::string&) {};
  // Returns the id that reports give to a root.
  std::function<std::string(const Root&)> id_of = [](const Root& root) { return IdOf(root); };
  // Called before each run of the search or of the oracles. Once it returns true, the remaining
  // runs are untested.
  std::function<bool()> is_out_of_time = [] { return false; };
};

// A planned run that tested nothing.
struct UntestedFault {
  enum class Reason : uint8_t {
    kNeverFired,
    kOutOfTime,
    kImpossible,  // The sandbox has observed an obstacle.
  };
  Reason reason;
  PlannedRun run;
  std::vector<uint32_t> position;  // As in RunResult.
  std::string obstacle = {};       // For kImpossible. See protocol::Ended::fault_obstacle.
};

// A shard's part of the plan.
struct PlanSummary {
  size_t runs = 0;
  size_t shared = 0;        // Those of them that an earlier workload has planned too.
  int64_t estimate_ms = 0;  // The real time for the others.
  int64_t judging_ms = 0;   // The most that the oracles add to judge the differences of one run.
  std::string kinds = {};   // "crash (3), race (9)".

  std::string Size() const;  // "12 runs, about 5s".
  std::string Text() const { return kinds.empty() ? Size() : Size() + ": " + kinds; }
};

// The value of --max-runs that docs/try/ci.md recommends.
inline constexpr size_t kPullRequestRuns = 60;

// Returns a line with the size of the workloads' plans together, unless there is no plan. If they
// take long and `may_shorten` is set, a second line suggests --max-runs.
std::vector<std::string> CostOf(const std::vector<PlanSummary>& plans, bool may_shorten);

class Search {
 public:
  explicit Search(SearchOptions options);

  // Opens a sandbox. Errors: as WorkerPool::Open.
  absl::Status Open();

  // Executes only the first reference run. Errors: as Begin.
  absl::Status Probe();

  // Executes the reference runs. Errors: InvalidArgument if the input is invalid, or the
  // controller fails or is inconclusive without faults; Unavailable if the sandbox cannot execute a
  // run; Cancelled if interrupted.
  absl::Status Begin();

  // Returns the values of `expect` that state the outcome of the samples without evidence. It
  // executes further runs, and requires a successful Probe or Begin.
  std::vector<std::string> ProposeExpectations();

  // Returns the plan of Explore. Only Suspend may follow.
  PlanSummary Preview();

  // Checks that the reference run repeats, executes the saved triggers, and makes the plan, whose
  // runs are then rated(). Call it at most once.
  void Prepare();

  // Queues the runs with these indexes in rated(), and returns their summary. `is_limited` says
  // that --max-runs has selected them. Call it once, after Prepare.
  PlanSummary Queue(const std::vector<size_t>& order, bool is_limited);
  // The same for a campaign without other workloads, and with the `runs_max` of the options.
  PlanSummary Queue();

  // Executes those of the first `count` runs of that order that are still queued.
  void ExploreFirst(size_t count);

  // Lets other searches use the sandboxes until the next run.
  void Suspend() { pool_.Suspend(); }

  // Injects the remaining faults, and groups the failing runs by cause.
  void Explore();

  // See try_::Repeat. It needs only Open. On success, the history is the only result, unchecked.
  absl::Status Repeat(const schedule::Schedule& schedule);

  // Executes only the saved triggers. The results are the reference run, and then one history for
  // each trigger that was reached.
  void Replay();

  // Returns the value of schedule::Trigger::harm for a history with this leading difference.
  std::string HarmIdOf(const Difference& difference) const;

  // Returns the oracles' verdict about a history of this search. It may execute other runs, and
  // requires a successful Begin. The rules that accept the finding `shown_id` do not apply.
  RunResult ResultOf(const History& history, const std::string& shown_id = "");

  // Estimates the real time that the queued runs take, and the rest of a judgement in progress.
  int64_t RemainingMs() const;

  // Returns a one-line progress message. `others_ms` is RemainingMs of the other workloads.
  std::string Progress(int64_t others_ms = 0) const;

  // The reference run's health, also after Begin has failed because of the controller.
  const Health& health() const { return health_; }
  bool is_inconclusive() const { return !health_.problems.empty(); }
  // The evidence in the reference run, without the samples that a rule accepts as unready. It is
  // empty unless that run has converged.
  const Success& success() const { return success_; }
  // The indexes of the rules that accept problems of the reference run.
  const std::set<size_t>& reference_rules() const { return reference_rules_; }
  // The latest run without faults, even if it has failed; null if there is none.
  const RunRecord* attempt() const { return attempt_; }
  // Whether Begin has succeeded.
  bool has_begun() const { return reference_ != nullptr; }

  // Those of the options, with their outcomes.
  const std::vector<SavedTrigger>& triggers() const { return options_.triggers; }

  const SearchOptions& options() const { return options_; }
  const config::Campaign& campaign() const { return options_.pool.open.campaign(); }

  // These accessors require a successful Begin.
  const protocol::Opened& opened() const { return opened_; }
  const RunRecord& reference() const { return *reference_; }
  // The label of each write of the reference run.
  const std::vector<std::string>& labels() const { return labels_; }
  WorkerPool& pool() { return pool_; }
  const Oracle& oracle() const { return *oracle_; }
  SnapshotStore& snapshots() { return snapshots_; }
  const std::vector<RunResult>& results() const { return results_; }
  const std::vector<UntestedFault>& untested() const { return untested_; }
  // Sandbox errors and limits that left part of the search unexecuted.
  const std::vector<std::string>& incomplete() const { return incomplete_; }
  const std::vector<Cause>& causes() const { return causes_; }
  // A write that Explore found only beyond the horizon.
  const std::optional<LateWrite>& late_write() const { return late_write_; }
  // Why equal requests may give different runs; empty if they do not.
  const std::string& nondeterminism() const { return nondeterminism_; }
  // The size of the whole plan, the first faults of all shards, and those of this one.
  size_t plan_size() const { return rated_.size(); }
  const std::vector<std::string>& planned() const { return planned_; }
  const std::vector<std::string>& taken() const { return taken_; }
  // The whole plan, and the index in it of each of planned().
  const RatedPlan& rated() const { return rated_; }
  const std::vector<size_t>& order() const { return order_; }
  // After Preview or Explore, the kinds of fault that no shard injects: "KIND, KIND: REASON".
  const std::vector<std::string>& unplanned() const { return unplanned_; }
  const std::vector<std::string>& unplanned_kinds() const { return unplanned_kinds_; }
  // After Explore, what an upgrade without faults does, if there is one and it converges.
  const std::optional<UpgradeEffects>& upgrade_effects() const { return upgrade_effects_; }
  bool was_interrupted() const;

 private:
  struct Pending {
    PlannedRun run;
    std::vector<uint32_t> position;
  };

  PlannerOptions PlannerOptionsOf() const;
  absl::Status CheckOldVersion();
  void CheckDeterminism();
  absl::Status CheckReference(const RunRecord* reference);
  void MakePlan();
  void ExploreWhile(absl::FunctionRef<bool(const Pending&)> is_due);
  void ExplainUnplanned(const Plan& plan, const std::vector<PlannedRun>& selected);
  size_t ExtraRunsForLongFaults() const;
  void Enqueue(Pending next);
  void Inject(const Pending& next);
  std::optional<History> RunUntilFired(const Pending& next);
  void SetHealth(Health health, const RunRecord& without_faults);
  RunRequest RunWithoutFaults() const;
  const RunRecord* RunWithoutController();
  Success EvidenceIn(const RunRecord& without_faults);
  bool Check(const History& history, const std::vector<uint32_t>& position);
  void AcceptKnownBugs(const std::string& shown_id, RunResult& run);
  bool LacksHarmOf(const SavedTrigger& saved, const RunResult& run) const;
  std::optional<RunResult> Follow(SavedTrigger& saved);
  void AddResult(RunResult result);
  void Finish();
  void WithholdVerdict(const std::string& reason, RunResult& run);
  bool NeedsWholeRun(const History& history);
  bool MayExtend(const RunResult& result) const;
  void LookBeyondHorizon();

  SearchOptions options_;
  SnapshotStore snapshots_;
  WorkerPool pool_;
  JudgingRunner judge_;
  std::string suspicion_;  // The title of the first difference that the oracles are judging.
  protocol::Opened opened_;
  std::unique_ptr<Oracle> oracle_;
  const RunRecord* attempt_ = nullptr;
  const RunRecord* reference_ = nullptr;
  std::vector<WriteTarget> targets_;  // Of the reference run.
  std::vector<std::string> labels_;
  const RunRecord* old_version_ = nullptr;
  FirstStep* first_step_ = nullptr;
  std::optional<Planner> planner_;  // Both from Prepare on.
  std::optional<Plan> plan_;
  std::string nondeterminism_;
  RatedPlan rated_;
  std::vector<size_t> order_;
  std::vector<std::string> planned_, taken_, unplanned_, unplanned_kinds_;
  std::optional<UpgradeEffects> upgrade_effects_;
  std::deque<Pending> pending_;
  size_t done_ = 0;
  std::optional<uint64_t> runs_before_check_;  // Set while the oracles may execute further runs.
  std::vector<RunResult> results_;  // By the length of the position, and then by position.
  std::vector<UntestedFault> untested_;
  std::vector<std::string> incomplete_;
  Roots announced_;  // The roots of the bugs so far.
  std::vector<Cause> causes_;
  std::optional<LateWrite> late_write_;
  Health health_;
  Success success_;
  std::set<size_t> reference_rules_;
};

}  // namespace try_

#endif  // TRY_SEARCH_SEARCH_H_
