// The oracle for a history in which the cluster has failed. Another primary or another address is
// then a correct result, so the history need not equal the reference run. It must be as healthy.
// See: "Recovery" in docs/internals/try-oracles.md
#ifndef TRY_ORACLES_CHECKS_RECOVERY_H_
#define TRY_ORACLES_CHECKS_RECOVERY_H_

#include "try/faults/action.h"
#include "try/oracles/checks/pod_history.h"
#include "try/oracles/difference.h"
#include "try/oracles/trace.h"

namespace try_ {

class Recovery {
 public:
  // `history` must have a ClusterFailureIn. `trace` and `usual` are the traces of `history` and of
  // `reference`. All arguments must outlive this object.
  Recovery(const History& history, const Trace& trace, const RunRecord& reference,
           const Trace& usual, SnapshotStore& snapshots);

  // Checks what belongs to no convergence point: the end of the run, the invariants, `verify`, the
  // availability, and the time before the fault ends.
  Differences CheckEvents() const;

  // Checks a stage of the history against the same step of a run without faults.
  Differences CheckStage(const Stage& expected, const Stage& stage) const;

 private:
  Differences CheckBeforeRecovery() const;
  Differences CheckWithoutNode(const Stage& usual) const;
  Differences CheckEffects(Stage expected, const Stage& stage) const;
  Differences CheckObjects(const Stage& expected, const Stage& stage) const;
  Differences CheckStepIsDone(const Stage& expected, const Stage& stage) const;
  Differences CheckFailedWork(const Stage& expected, const Stage& stage) const;
  Differences CheckRollback(const Stage& stage) const;
  const Stage* StepUndoneIn(const Stage& stage) const;
  int64_t SuccessesLike(const Life& victim, const PodHistory& run) const;
  bool IsUnfinished(const Life& victim) const;
  void ReadFailureReport();
  Differences Qualified(Differences differences, bool is_cleanup) const;

  const History& history_;
  const Trace& trace_;
  const RunRecord& reference_;
  const Trace& usual_;
  SnapshotStore& snapshots_;
  const Segment& failure_;
  const Fault& fault_;
  const protocol::Impact& impact_;
  const PodHistory pods_, usual_pods_;
  bool states_failure_ = false;          // Whether a sample has the condition Failed.
  std::set<Subject> other_samples_;      // Those without that condition.
  std::vector<std::string> new_status_;  // The samples' fields that the reference run never has.
};

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_RECOVERY_H_
