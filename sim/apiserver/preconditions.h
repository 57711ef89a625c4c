// What a request says must hold of the stored object, and what the answer is when it does not.
//
// See: docs/internals/api-server.md#versions.

#ifndef SIM_APISERVER_PRECONDITIONS_H_
#define SIM_APISERVER_PRECONDITIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/cluster.h"

namespace sim {

// Judges an update, patch or delete against what is stored. Errors: Conflict; Invalid for an update
// that has to carry a version and does not.
absl::Status CheckPreconditions(const lifecycle::api::Request& request, const Entry& entry);

// Judges whether the body is about the object that the request names. Errors: BadRequest.
absl::Status CheckBody(const lifecycle::api::Request& request);

// What a request refers to by UID: its precondition, or for an update the object it carries.
const std::string& UidOf(const lifecycle::api::Request& request);

// The conflict of an update whose UID is not the stored one; `stored` is empty when nothing is.
absl::Status UpdateUidConflict(const lifecycle::api::Key& key, absl::string_view wanted,
                               absl::string_view stored);

}  // namespace sim

#endif  // SIM_APISERVER_PRECONDITIONS_H_
