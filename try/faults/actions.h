// The list of all actions. Code outside actions/ names one only to construct a fault. To learn
// what a given fault does, ask for the traits of ActionOf(fault).

#ifndef TRY_FAULTS_ACTIONS_H_
#define TRY_FAULTS_ACTIONS_H_

#include <array>
#include <vector>

#include "try/faults/action.h"

namespace try_ {

extern const FaultAction kApiOutage;
extern const FaultAction kBrokenRollout;
extern const FaultAction kBusyCluster;
extern const FaultAction kConflict;
extern const FaultAction kCrash;
extern const FaultAction kDelayedWatch;
extern const FaultAction kDeletedChild;
extern const FaultAction kDeletedInputs;
extern const FaultAction kDerivedEdit;
extern const FaultAction kDisconnectedWatch;
extern const FaultAction kDowntime;
extern const FaultAction kEarlyStep;
extern const FaultAction kEvictedPod;
extern const FaultAction kFailedJob;
extern const FaultAction kFailedPod;
extern const FaultAction kFailedRead;
extern const FaultAction kKilledContainer;
extern const FaultAction kLostJob;
extern const FaultAction kLostLease;
extern const FaultAction kLostNode;
extern const FaultAction kLostPods;
extern const FaultAction kLostRequest;
extern const FaultAction kLostResponse;
extern const FaultAction kLostResponseOfPod;  // ActionOf returns it for one that names a Pod.
extern const FaultAction kPausedLeader;
extern const FaultAction kPendingPods;
extern const FaultAction kPrunedJob;
extern const FaultAction kRace;
extern const FaultAction kRejectedWrite;
extern const FaultAction kSecondProcess;
extern const FaultAction kShutdown;
extern const FaultAction kSlowList;
extern const FaultAction kStaleState;
extern const FaultAction kUndoneWrite;
extern const FaultAction kUnreadyPod;
// It takes the place of a crash in a run that starts with the old version, so the list omits it.
extern const FaultAction kUpgrade;

// In the order in which the search starts them: the most productive and the cheapest first.
inline constexpr std::array kFaultActions = {
    &kCrash,           &kStaleState,        &kLostResponse, &kLostRequest,   &kEarlyStep,
    &kKilledContainer, &kEvictedPod,        &kDowntime,     &kRace,          &kFailedRead,
    &kDelayedWatch,    &kDisconnectedWatch, &kShutdown,     &kPausedLeader,  &kLostLease,
    &kConflict,        &kRejectedWrite,     &kDeletedChild, &kUndoneWrite,   &kSecondProcess,
    &kSlowList,        &kFailedPod,         &kFailedJob,    &kLostJob,       &kDeletedInputs,
    &kLostPods,        &kLostNode,          &kApiOutage,    &kBrokenRollout, &kPendingPods,
    &kUnreadyPod,      &kDerivedEdit,       &kPrunedJob,    &kBusyCluster};

// The number of races without --thorough. The oracles use the same runs to find values that vary.
// If half of all orders show a bug, six orders miss that bug with a probability of 1/64.
inline constexpr uint32_t kOrders = 6;

// The two lengths of `delayed-watch`.
inline constexpr uint32_t kShortDelaySeconds = 5, kLongDelaySeconds = 60;

// Returns the `race` fault that runs the threads in the numbered order.
Fault RaceWith(uint32_t order);

// Returns the `early-step` fault that applies `count` steps before the controller starts.
Fault StepsBeforeStart(uint32_t count);

// Returns the moments after the run's last fault at which the controller can crash: after each
// significant write that it could observe, after each poll, and at each convergence point.
// `targets` are the TargetsOf the run.
std::vector<Stop> CrashesOf(const RunRecord& run, const std::vector<WriteTarget>& targets,
                            SnapshotStore& snapshots);

// Returns the faults of the actions that others build on.
Faults DelayedWatchesIn(const PlanInput& input);
Faults DowntimesAt(const RestartInput& input);

}  // namespace try_

#endif  // TRY_FAULTS_ACTIONS_H_
