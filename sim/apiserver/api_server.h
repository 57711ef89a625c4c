// An in-process Kubernetes API server that implements reads, admission, storage and garbage
// collection on a Cluster value.
//
// A write has two phases, Admit and Store, so that a simulation can interleave other writes between
// them. API errors are returned in Response::status (sim/apiserver/api_errors.h).
//
// See: docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_APISERVER_API_SERVER_H_
#define SIM_APISERVER_API_SERVER_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/cluster.h"
#include "sim/apiserver/hooks.h"

namespace sim {

// A request that has passed admission and is not stored yet.
struct Admitted {
  lifecycle::api::Request request;  // Includes changes made by mutating webhooks.
  // The stored object at admission time and the admitted result. Optional: both are null for a
  // request rebuilt from the in-flight list.
  Handle before = nullptr;
  Handle after = nullptr;
};

// A write request and its result.
struct LoggedWrite {
  lifecycle::api::Request request;  // As sent, without the changes of webhooks.
  Handle before = nullptr;          // The stored object at that time; null if there was none.
  absl::Status status;
};

// The kubelet's user name. Its Pod deletes have no grace period.
inline constexpr char kKubelet[] = "system:node:node-1";
// The garbage collector's user name.
inline constexpr char kGarbageCollectorUser[] =
    "system:serviceaccount:kube-system:generic-garbage-collector";
inline constexpr char kNamespaceControllerUser[] =
    "system:serviceaccount:kube-system:namespace-controller";

class ApiServer {
 public:
  // Webhooks are called in order. They, `interner` and `hooks` must outlive the server. If `log` is
  // not null, each call of Write or Store is appended to it.
  ApiServer(Interner& interner, std::vector<const lifecycle::api::Admission*> webhooks,
            const StoreHooks& hooks, std::vector<LoggedWrite>* log = nullptr);

  // Get an object, list objects in key order, and read a container's log. Errors: NotFound; for
  // logs also BadRequest (container missing or not started) and 500 (node unreachable).
  lifecycle::api::Response Read(const Cluster& cluster, const lifecycle::api::ReadCall& call) const;
  lifecycle::api::Response List(const Cluster& cluster, const lifecycle::api::ListCall& call) const;
  lifecycle::api::Response Log(const Cluster& cluster, const lifecycle::api::LogCall& call) const;

  // Runs admission and validation without changing the cluster. Returns the API error if the
  // request is rejected.
  absl::StatusOr<Admitted> Admit(const Cluster& cluster,
                                 const lifecycle::api::Request& request) const;

  // Stores an admitted request if its preconditions still hold, calls the hooks, and returns the
  // stored object.
  //
  // A create is not affected by changes to other objects since admission. Any other write is
  // admitted again if its object has changed, as in kube-apiserver. If `admitted.before` is null,
  // webhooks are not called again.
  lifecycle::api::Response Store(Cluster& cluster, const Admitted& admitted) const;

  // Calls Admit and then Store.
  lifecycle::api::Response Write(Cluster& cluster, const lifecycle::api::Request& request) const;

  // Runs the garbage collector and the namespace controller until admission lets them do no more.
  // Objects with finalizers or a grace period are only marked for deletion.
  void CollectGarbage(Cluster& cluster) const;
  // Returns true if any object can be collected.
  bool HasGarbage(const Cluster& cluster) const;
  // Garbage returns the objects that those controllers can write now, sorted by name. Collect makes
  // one such write: it deletes the object, or removes an owner reference or a finalizer.
  std::vector<lifecycle::api::Key> Garbage(const Cluster& cluster) const;
  // `key` must identify an existing object.
  void Collect(Cluster& cluster, const lifecycle::api::Key& key) const;

  Interner& interner() const { return interner_; }

 private:
  // Calls the webhooks. `*after` is the proposed object (null for a delete) and receives their
  // mutations. `validate` runs between the mutating and validating phases.
  absl::Status Review(const Cluster& cluster, const lifecycle::api::Request& request,
                      const google::protobuf::Message* before, lifecycle::api::MessagePtr* after,
                      absl::FunctionRef<absl::Status()> validate) const;
  // If `reviewed` is true, these skip the webhooks.
  absl::StatusOr<Admitted> AdmitCreate(const Cluster& cluster,
                                       const lifecycle::api::Request& request, bool reviewed) const;
  absl::StatusOr<Admitted> AdmitChange(const Cluster& cluster,
                                       const lifecycle::api::Request& request, bool reviewed) const;

  // Return the object to store. Deleted returns null if the object is removed immediately.
  Handle Created(const Cluster& cluster, const lifecycle::api::Request& request) const;
  Handle Changed(const Cluster& cluster, Handle before,
                 const lifecycle::api::Request& request) const;
  Handle Deleted(const Cluster& cluster, Handle before,
                 const lifecycle::api::Request& request) const;

  // Returns the response of `write`, which executes `request`.
  lifecycle::api::Response Logged(const Cluster& cluster, const lifecycle::api::Request& request,
                                  absl::FunctionRef<lifecycle::api::Response()> write) const;
  lifecycle::api::Response StoreAdmitted(Cluster& cluster, const Admitted& admitted) const;
  lifecycle::api::Response StoreCreate(Cluster& cluster, const Admitted& admitted) const;
  lifecycle::api::Response StoreChange(Cluster& cluster, const Admitted& admitted) const;
  void Remove(Cluster& cluster, Handle object) const;

  Interner& interner_;
  std::vector<const lifecycle::api::Admission*> webhooks_;
  const StoreHooks& hooks_;
  std::vector<LoggedWrite>* log_;
};

}  // namespace sim

#endif  // SIM_APISERVER_API_SERVER_H_
