// The Job controller, and the controllers that tidy up after it: TTL and garbage collection.
//
// A stored Job's Pod is created and running in one step. With backoffLimit 0 a Pod that failed has
// no successor, so a Job has one Pod; it is Complete or Failed once that Pod has ended. A Job whose
// activeDeadlineSeconds have passed since its start has its Pod stopped and is Failed. While a Pod
// of it stands that nobody hears of, it only says that it will be: SuccessCriteriaMet or
// FailureTarget.
//
// A Job that somebody suspends, or that is to have no Pods, loses those it has, and they count
// neither as succeeded nor as failed. Resumed, it makes another, and its time begins anew.
//
// Kubernetes does not promise that one Pod is all: a controller that restarts, or does not see the
// Pod it made, makes another ("the same program may sometimes be started twice"). Where the rules
// say so a Job may have a second Pod, whatever became of the first. A Job that is finished while a
// Pod of it still runs has that Pod deleted, which stops it later.
//
// See: one-pod-or-unknown, docs/lifecycle/objects.md#job, docs/gate/properties.md,
// docs/internals/api-server.md#jobs.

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

// A Pod's name: of the Job and of how many Pods the Job had before it.
std::string PodNameOf(const lifecycle::api::Job& job, int32_t index);

// When the Job's time is over, or nullopt while it has not started, has no limit, is suspended or
// is as good as finished.
std::optional<int64_t> DeadlineOf(const lifecycle::api::Job& job);
// Since when the Job says how it will end and has not ended, for a Pod that nobody hears of;
// nullopt when it does not.
std::optional<int64_t> TerminatingSince(const lifecycle::api::Job& job);
// When a finished Job is to be removed, or nullopt when it is not finished or has no TTL.
std::optional<int64_t> RemovalTimeOf(const lifecycle::api::Job& job);

// Offers and takes kStartPod of a Job, kFinishJob, and kCollect.
void OfferJobSteps(const KubeContext& context, const World& world, std::vector<WorldStep>& steps);
void OfferGarbage(const KubeContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeJobStep(const KubeContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_KUBE_JOB_CONTROLLER_H_
