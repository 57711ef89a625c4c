// The last phase of a search: injects faults, and groups the failing runs by cause.
//
//   const Reference reference = RunReference(session);
//   Executor executor(Plan(reference, session), reference, session);
//   executor.Queue(SelectRuns(executor.plan(), OrderAlone(executor.plan()), reference, session));
//   const Exploration exploration = std::move(executor).Finish();
//
// See: docs/internals/try.md#phases

#ifndef TRY_SEARCH_EXECUTOR_H_
#define TRY_SEARCH_EXECUTOR_H_

#include <deque>
#include <expected>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "try/search/exploration.h"
#include "try/search/judge.h"
#include "try/search/plan.h"
#include "try/search/walk.h"

namespace try_ {

// It is resumable, so that workloads can take turns.
class Executor {
 public:
  // Checks the reference run and that it repeats, and executes the saved triggers. `reference` and
  // `session` are those of the plan, and must outlive the executor.
  Executor(Plan plan, const Reference& reference, Session& session);

  const Plan& plan() const { return plan_; }

  // Queues a selection from the plan. An executor takes only one.
  void Queue(Selection selection);

  // Executes those of the first `count` runs of the selection that are still queued.
  void RunFirst(size_t count);

  // The results so far.
  const Exploration& found() const { return found_; }

  // Executes the remaining runs.
  Exploration Finish() &&;

 private:
  // A run, or else the fault that is untested. There is neither if a sandbox has failed.
  using Outcome = std::expected<const RunRecord*, std::optional<UntestedFault>>;

  // A walk in progress.
  struct Walking {
    Walk walk;
    std::optional<RunRequest> next;
    std::optional<RunResult> last = {};  // Of the walk so far.
  };

  void CheckDeterminism();
  void RunWhile(absl::FunctionRef<bool(const QueuedRun&)> is_due);
  void Enqueue(QueuedRun next);
  void ReportQueue();
  void Inject(const QueuedRun& next);
  Outcome RunToJudge(RunRequest request);
  Outcome RunUntilFired(RunRequest request);
  bool NeedsOrdinaryJumps(const RunRecord& run);
  bool MayExtend(const RunResult& result) const;
  void MakeWalks();
  bool StepOn(Walking& one);
  RunResult Shrunk(RunResult failure);
  void AddResult(RunResult result);
  void LookBeyondHorizon();

  Plan plan_;
  const Reference& reference_;
  Session& session_;
  Judge judge_;
  Exploration found_;
  std::deque<QueuedRun> pending_;
  Roots announced_;  // The roots of the bugs so far.
};

// Executes only the saved triggers. The results are the reference run, and then one run for
// each trigger that was reached. `reference` must have succeeded.
Exploration ReplayTriggers(const Reference& reference, Session& session);

// Executes only this shard's part of `runs`, which have one fault each.
// `reference` must have succeeded.
Exploration ExecuteOnly(const std::vector<RunRequest>& runs, const Reference& reference,
                        Session& session);

// Returns the value for a search that injects no fault, as after a failed reference run.
Exploration Unexplored(const Session& session);

}  // namespace try_

#endif  // TRY_SEARCH_EXECUTOR_H_
