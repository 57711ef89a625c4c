// The simulated Job controller, TTL-after-finished controller and garbage collector.
//
// A Job's Pod is created and started in one step. With backoffLimit 0, the Job is Complete or
// Failed once that Pod ends. At activeDeadlineSeconds the Pod is stopped and the Job fails. While a
// Pod is unreachable, the Job gets only the interim condition SuccessCriteriaMet or FailureTarget.
//
// Suspending a Job or scaling it to zero deletes its Pods without counting them as succeeded or
// failed. Resuming creates a new Pod and, after a suspension, resets the start time.
//
// Kubernetes warns that "the same program may sometimes be started twice". WorldRules::second_pods
// enables that fault. Pods that still run when their Job finishes are deleted and stop in a later
// step.
//
// See: one-pod-or-unknown, docs/lifecycle/objects.md#job,
// docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_KUBE_JOB_CONTROLLER_H_
#define SIM_KUBE_JOB_CONTROLLER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lifecycle/api/core.pb.h"
#include "sim/kube/container_process.h"
#include "sim/state/actor.h"

namespace sim {

// Returns the deterministic name of the Job's Pod number `index`, counting from 0.
std::string PodNameOf(const lifecycle::api::Job& job, int32_t index);

// Returns the time in milliseconds at which activeDeadlineSeconds expires. Returns nullopt if the
// Job has no deadline, has not started, or is suspended, terminating or finished.
std::optional<int64_t> DeadlineOf(const lifecycle::api::Job& job);
// Returns the time in milliseconds at which an unfinished Job got SuccessCriteriaMet or
// FailureTarget, or nullopt.
std::optional<int64_t> TerminatingSince(const lifecycle::api::Job& job);
// Returns the time in milliseconds at which the Job's TTL expires, or nullopt if it is unfinished
// or has no TTL.
std::optional<int64_t> RemovalTimeOf(const lifecycle::api::Job& job);

// List and apply StartPodSteps that target a Job, FinishJobSteps and CollectSteps.
void OfferJobSteps(const KubeContext& context, const World& world, std::vector<WorldStep>& steps);
void OfferGarbage(const KubeContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeJobStep(const KubeContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_KUBE_JOB_CONTROLLER_H_
