// Checks a request's resourceVersion, UID and name.
//
// See: docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_APISERVER_PRECONDITIONS_H_
#define SIM_APISERVER_PRECONDITIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/cluster.h"

namespace sim {

// Checks an update, patch or delete against the stored `entry`. Errors: Conflict for a version or
// UID mismatch; Invalid if a required version is missing or a patch changes the UID.
absl::Status CheckPreconditions(const lifecycle::api::Request& request, const Entry& entry);

// Checks that the body identifies the same object as the request's key. Errors: BadRequest.
absl::Status CheckBody(const lifecycle::api::Request& request);

// Returns the request's UID precondition or, for an update, the UID in its body.
const std::string& UidOf(const lifecycle::api::Request& request);

// Returns the Conflict error for an update with the wrong UID. `stored` is empty if the object does
// not exist.
absl::Status UpdateUidConflict(const lifecycle::api::Key& key, absl::string_view wanted,
                               absl::string_view stored);

}  // namespace sim

#endif  // SIM_APISERVER_PRECONDITIONS_H_
