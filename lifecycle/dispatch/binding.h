// Creates execution bindings and compares them with the manager's configuration.
//
// A binding has four components: state version, Ptah version, executor image and runner protocol
// version. An upgrade that changes none of them preserves plans and approvals. Every change,
// including a rollback, gets a new random epoch, so old plans never become valid again.
//
// See: notice-a-new-binding, old-epoch-authorizes-nothing, manager-upgrade-preserves-work,
// docs/lifecycle/objects.md#execution-binding.

#ifndef LIFECYCLE_DISPATCH_BINDING_H_
#define LIFECYCLE_DISPATCH_BINDING_H_

#include <string>

#include "lifecycle/api/client.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/operation.pb.h"

namespace lifecycle::dispatch {

// Returns whether `binding` has a well-formed epoch and the components of `configuration`.
bool IsInForce(const api::ExecutionBinding& binding, const api::Configuration& configuration);

// Returns whether this manager can finish a run started under `binding`: the epoch is well formed,
// and the state and protocol versions match (finish-a-run-before-the-upgrade).
bool CanFollow(const api::ExecutionBinding& binding, const api::Configuration& configuration);

// Returns `configuration` with the components of `binding`, for rebuilding a Job dispatched under
// it.
api::Configuration UnderBinding(const api::ExecutionBinding& binding,
                                api::Configuration configuration);

// Returns a binding with the components of `configuration` and a new random epoch from `client`.
api::ExecutionBinding NewBinding(api::Client& client, const std::string& resource_uid,
                                 const api::Configuration& configuration);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_BINDING_H_
