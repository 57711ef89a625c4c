// The facts about a run with a fault of Pods or nodes. They judge nothing; requirements.cc
// does.
#ifndef TRY_ORACLES_CHECKS_FAILURE_H_
#define TRY_ORACLES_CHECKS_FAILURE_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "try/faults/lists.h"
#include "try/oracles/checks/pod_history.h"
#include "try/oracles/trace.h"

namespace try_ {

// A run and the reference run. The Pods that the fault has hit are its *victims*.
struct Failure {
  // All arguments must outlive this object.
  Failure(const RunRecord& failed, const Trace& failed_trace, const RunRecord& reference_run,
          const Trace& reference_trace, SnapshotStore& store);

  const RunRecord& record;
  const Trace& trace;
  const RunRecord& reference;
  const Trace& usual;  // Of the reference run.
  SnapshotStore& snapshots;
  const Fault& fault;  // That of the cluster. Empty in a random walk that has none.
  const FaultAction& action;
  const protocol::Impact& impact;
  const PodHistory pods, usual_pods;

  const Snapshot& before_fault() const { return *pods.states()[pods.fault_begin()]; }
};

// A stage of the run, and the same step of a run without faults.
struct Checkpoint {
  const Stage& expected;
  const Stage& found;
};

// Returns the last converged stage after `step`, or null.
const Stage* StageAfter(int64_t step, const Trace& trace);

// Returns the reference run's stage for the step during which the fault keeps Pods from being
// ready. Returns null if the fault stops Pods instead, or lies between two steps.
const Stage* DisturbedStep(const Failure& run);

// Returns the reference run's stage for the step that the fault takes back in `stage`, or null.
const Stage* StepUndoneIn(const Stage& stage, const Failure& run);

// Returns the writes that are the fault itself, or Kubernetes' own reaction to it.
std::vector<const WriteRecord*> EffectsOfFault(const PodHistory& run);

// The ready Pods of one owner, and of the owners that differ from it only in a number.
struct ReadyPods {
  Subject owner = {};  // Or else the stem of the Pods' names.
  int64_t wanted = 0;  // In the run without faults.
  Texts uids = {};     // In the run.

  int64_t surplus() const { return std::ssize(uids) - wanted; }
};
std::vector<ReadyPods> ReadyPodsAt(const Checkpoint& at);

// These return the same object in `view`, or null.
const protocol::ObjectView* SameObjectIn(const protocol::ClusterView& view,
                                         const protocol::ObjectView& wanted);
const protocol::ServiceView* SameServiceIn(const protocol::ClusterView& view,
                                           const protocol::ServiceView& wanted);

// Returns the ready Pods behind a Service of `at.expected`, or behind its replacement with another
// number or generated name. There are none if both are missing.
Texts EndpointsOf(const protocol::ServiceView& wanted, const Checkpoint& at, const Failure& run);

// Returns a kUnmetCondition or a kUnmetExpectation for each one that holds only in `at.expected`.
Differences LostEvidenceAt(const Checkpoint& at, const Failure& run);

// Returns whether `one` is a setting that existed before the fault and is gone: a ConfigMap, a
// Secret, or a field of a spec or of data. It is not gone if `all` show it in another object.
bool IsLostSetting(const Difference& one, const Differences& all, const Failure& run);

// Returns whether `one` is a label that a ready Pod lacks, although all Pods of its lineage have
// it in the reference run, whatever its value.
bool IsLostLabel(const Difference& one, const Checkpoint& at);

// Returns whether a claim from before the fault remains whose name differs only in a number.
bool HasOtherCopy(const Subject& claim, const Checkpoint& at, const Failure& run);

// Returns the step in which a Pod is deleted. It must be deleted.
int64_t StepOfDeletion(const Life& pod, const PodHistory& run);

// Returns whether the reference run deletes more Pods like `pod` in its StepOfDeletion than the
// history has deleted before the fault.
bool HasItsTurnInStep(const Life& pod, const Failure& run);

// Returns the Pod of its lineage that is created after `pod` is deleted, in the same step, or null.
const Life* SuccessorInStep(const Life& pod, const PodHistory& run);

// Returns whether `pod` has never been ready, and `next` is created just as it was.
bool IsStartedOver(const Life& pod, const Life& next, const PodHistory& run);

// Counts the Jobs and the other one-off Pods that are created up to `step` and succeed, by family.
std::map<Subject, int64_t> FinishedWorkUpTo(int64_t step, const PodHistory& run);

// Returns whether the fault has hit a Pod that does not run for ever.
bool HitsOneOffWork(const Failure& run);

// Returns whether a victim's work succeeds only in the reference run. A retry counts if it has an
// alike name or the same program.
bool NeverSucceeds(const Life& victim, const Failure& run);

// What the user's resources say after the fault has ended one-off work for good.
struct FailureReport {
  bool has_condition = false;  // One has the condition Failed, unlike in the reference run.
  // The fields of a status that the reference run never has, as "PATH: VALUE". There are none while
  // all evidence of success holds.
  std::vector<std::string> new_status = {};
};
FailureReport FailureReportOf(const Failure& run);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_FAILURE_H_
