// Helpers shared by the simulated components (actors): user names, API requests, and lookups in a
// World.

#ifndef SIM_STATE_ACTOR_H_
#define SIM_STATE_ACTOR_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/operation.pb.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/step.h"
#include "sim/state/world.h"
#include "sim/state/world_rules.h"

namespace sim {

// The user names that admission sees.
inline constexpr char kJobControllerUser[] = "system:serviceaccount:kube-system:job-controller";
inline constexpr char kTtlControllerUser[] =
    "system:serviceaccount:kube-system:ttl-after-finished-controller";
inline constexpr char kOtherPersonUser[] = "bob";
inline constexpr char kThirdPersonUser[] = "carol";
inline constexpr char kRestoreUser[] = "restore";
inline constexpr char kRivalUser[] = "system:serviceaccount:other-system:rival";

struct ActorContext {
  const ApiServer& server;
  const WorldRules& rules;
};

// Appends `step` to `steps` with the given label.
void OfferStep(std::vector<WorldStep>& steps, WorldStep step, std::string label);

// Calls `visit` for each object of `kind`, in key order, until it returns false.
void ForEachOfKind(const World& world, lifecycle::api::Kind kind,
                   absl::FunctionRef<bool(const Entry&)> visit);

// Send one request as `user` and return the response. If World::acting_user is set, it replaces
// kPersonUser.
lifecycle::api::Response Create(const ApiServer& server, World& world, const std::string& user,
                                lifecycle::api::MessagePtr object);
lifecycle::api::Response Delete(
    const ApiServer& server, World& world, const std::string& user, const lifecycle::api::Key& key,
    lifecycle::api::Propagation propagation = lifecycle::api::Propagation::kBackground);

// Returns true if admission would accept the delete.
bool MayDelete(const ApiServer& server, const World& world, const std::string& user,
               const lifecycle::api::Key& key);
// Returns true if admission would accept the create.
bool MayCreate(const ApiServer& server, const World& world, const std::string& user,
               lifecycle::api::MessagePtr object);
// Aborts if the response is an error.
void CheckSucceeded(const lifecycle::api::Response& response);
// Replaces the object or its status, using the current resourceVersion.
lifecycle::api::Response Update(const ApiServer& server, World& world, const std::string& user,
                                std::shared_ptr<google::protobuf::Message> object,
                                lifecycle::api::Subresource subresource);
// Delete an object, create one, or replace its status without calling webhooks, as a backup tool
// might.
lifecycle::api::Response Remove(const ApiServer& server, World& world,
                                const lifecycle::api::Key& key);
lifecycle::api::Response Restore(const ApiServer& server, World& world,
                                 std::shared_ptr<google::protobuf::Message> object);

// Overwrites the stored status with that of `object`, as the restore user and without admission.
lifecycle::api::Response RestoreStatus(const ApiServer& server, World& world,
                                       std::shared_ptr<google::protobuf::Message> object);

// Returns true if the controller owner reference has this UID.
bool ControlledBy(const lifecycle::api::ObjectMeta& meta, const std::string& uid);

// Returns the Job that controls the Pod, or nullptr.
const lifecycle::api::Job* JobOf(const World& world, const lifecycle::api::Pod& pod);
// Returns the Job's Pods, sorted by name.
std::vector<const lifecycle::api::Pod*> PodsOf(const World& world, const lifecycle::api::Job& job);

// Returns the executor container, or nullptr.
const lifecycle::api::Container* ExecutorOf(const lifecycle::api::PodSpec& pod);
// Returns the executor container's status, or nullptr if none is reported.
const lifecycle::api::ContainerStatus* ExecutorStatusOf(const lifecycle::api::Pod& pod);

// Returns true if the Job is Complete or Failed. If so, stores the transition time in `at_ms`
// unless it is null.
bool IsFinished(const lifecycle::api::Job& job, int64_t* at_ms);
// Returns true if the Pod's phase is Succeeded or Failed.
bool HasEnded(const lifecycle::api::Pod& pod);

// Returns the claim (status.activeOperation), which may be empty. `entry` must hold a PtahSchema or
// PtahMigration.
const lifecycle::api::ActiveOperation& ClaimOf(const Entry& entry);

// Return the Pod's run, or nullptr if it has none.
const PodRun* RunOf(const World& world, absl::string_view pod_uid);
PodRun* EditRun(World& world, absl::string_view pod_uid);

// Return the ground truth of an operation, or nullptr if it is unknown.
const OperationTruth* OperationOf(const World& world, absl::string_view id);
OperationTruth* EditOperation(World& world, absl::string_view id);

// Returns the name and the status of `object`, which are all that a status update needs. The spec
// of a Pod or a Job is large, so leaving it out saves most of the update's time.
template <class T>
std::shared_ptr<T> StatusBodyOf(const T& object) {
  auto body = std::make_shared<T>();
  body->mutable_metadata()->set_name(object.metadata().name());
  body->mutable_metadata()->set_namespace_(object.metadata().namespace_());
  if (object.has_status()) *body->mutable_status() = object.status();
  return body;
}

}  // namespace sim

#endif  // SIM_STATE_ACTOR_H_
