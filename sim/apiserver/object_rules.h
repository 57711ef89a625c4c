// Server-side defaulting and metadata rules for create, update, patch and delete.
//
// These pure functions compute the object to store. Validation is separate
// (sim/apiserver/validation.h).
//
// See: docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_APISERVER_OBJECT_RULES_H_
#define SIM_APISERVER_OBJECT_RULES_H_

#include <cstdint>
#include <string>

#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"

namespace lifecycle::api {
class Job;
}  // namespace lifecycle::api

namespace sim {

// Returns `body` with its UID, creation time and generation set and the submitted status dropped.
// It also gets its defaults (sim/apiserver/defaults.h), as do updated and patched objects.
lifecycle::api::MessagePtr CreatedObject(lifecycle::api::Kind kind,
                                         const google::protobuf::Message& body,
                                         const std::string& uid, int64_t now_ms);

// Returns `base` with the given subresource replaced from `body`. Server-owned metadata is
// preserved.
lifecycle::api::MessagePtr UpdatedObject(const lifecycle::api::MessagePtr& base,
                                         const google::protobuf::Message& body,
                                         lifecycle::api::Subresource subresource);

// Returns `base` with the patch applied, ignoring server-owned fields and fields outside the
// request's subresource. A spec change increments the generation.
lifecycle::api::MessagePtr PatchedObject(const lifecycle::api::MessagePtr& base,
                                         const lifecycle::api::Request& request);

// Returns `base` with deletionTimestamp and the grace period set. As in kube-apiserver, this
// increments the generation.
lifecycle::api::MessagePtr MarkedForDeletion(const google::protobuf::Message& base, int64_t now_ms,
                                             int64_t grace_seconds);

// Returns true if two objects of the same type are equal apart from metadata and status.
bool SameSpec(const google::protobuf::Message& a, const google::protobuf::Message& b);

// Returns true if the Job is Complete or Failed.
bool HasFinished(const lifecycle::api::Job& job);

// Returns true if the object is marked for deletion and has neither finalizers nor a grace period
// left.
bool IsReadyToGo(const google::protobuf::Message& object);

}  // namespace sim

#endif  // SIM_APISERVER_OBJECT_RULES_H_
