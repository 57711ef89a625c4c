// Chooses the Pods and the steps that the faults of the cluster hit.
// See: docs/internals/try.md#default-faults
#ifndef TRY_FAULTS_PODS_H_
#define TRY_FAULTS_PODS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "try/faults/planning.h"

namespace try_ {

inline constexpr char kNoRunningPod[] = "no long-running Pod starts";
inline constexpr char kNoPodRuns[] = "no Pod runs for any time";

// Which of the running Pods an action hits. With --thorough, it hits all that it can.
enum class Victims : uint8_t {
  kRealContainers,  // Each container from an image.
  kEachRole,        // The first Pod with each role, the last Pod of each group, and each real Pod.
  kEachNode,        // Of those, one on each node.
};

// Returns a copy of `fault` for each victim among `running`.
Faults ForVictims(const Fault& fault, Victims victims,
                  const google::protobuf::RepeatedPtrField<protocol::RunningPod>& running,
                  const PlannerOptions& options, SnapshotStore& snapshots);

// Returns whether Pods fail at the convergence point of `reference` after `step`. That holds if a
// group appears there for the first time with its size, or if the step is a client that may have
// written data.
bool PodsFailAfter(int32_t step, const RunRecord& reference, const PlannerOptions& options);

// Returns a fault for each victim at each such convergence point.
Faults AtIdlePods(const FaultAction& action, Victims victims, const PlanInput& input);

// Returns a fault for one victim at the first write with each verb and kind in a step. The victims
// take turns.
Faults AtBusyPods(const FaultAction& action, Victims victims, const PlanInput& input);

// Returns the value of FaultAction::omission for the actions that use these functions.
std::string OmittedVictims(const PlanInput& input);

// Returns a fault for each Pod that runs to completion, before the step that creates the Pod. Of
// Pods whose names differ only in numbers, the first stands for all. A Job is awaited if the
// controller makes a change in the same step after the Job's success.
enum class OneOffPods : uint8_t { kAll, kOfAwaitedJobs, kRunningForAWhile };
Faults AtOneOffPods(const FaultAction& action, OneOffPods which, const PlanInput& input);

// Returns a fault for the first init container of each Pod in which one runs, before the step that
// creates the Pod. Of Pods whose names differ only in numbers, the first stands for all.
Faults AtInitContainers(const FaultAction& action, const PlanInput& input);

// Returns a fault for each container of a one-off Pod that runs an image, before the step that
// starts it. Of Pods whose names differ only in numbers, the first stands for all. Another fault
// follows each of the container's CommitsOfPods.
Faults AtRealWork(const FaultAction& action, const PlanInput& input);

// Returns a fault after each of CommitsOfPods, which names that Pod.
Faults AtCommitsOfPods(const FaultAction& action, const PlanInput& input);

struct NewImage {
  std::string pod, image;  // As in Fault.
};

// Returns the first Pod of a step with this lifetime whose image has a value that the step has
// changed. An image of an earlier Pod does not count, because a rollback may need it. `before` is
// the point before the step.
enum class Lifetime : uint8_t { kOneOff, kLongRunning };
std::optional<NewImage> FirstNewImage(Lifetime lifetime, const protocol::Converged& before,
                                      const PlanInput& input);

// Returns whether the step after `before` edits an object, and a running Pod is then deleted.
bool EditStopsPod(const protocol::Converged& before, const RunRecord& reference);

// Returns the steps in which a Pod is created.
std::set<int32_t> StepsWithNewPods(const PlanInput& input);

}  // namespace try_

#endif  // TRY_FAULTS_PODS_H_
