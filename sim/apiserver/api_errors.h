// Constructors for Kubernetes API errors.
//
// Codes, reasons and messages match kube-apiserver, because the lifecycle branches on them
// (lifecycle/api/errors.h) and they appear in reports.

#ifndef SIM_APISERVER_API_ERRORS_H_
#define SIM_APISERVER_API_ERRORS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"

namespace sim {

// Returns the group-qualified resource name used in messages, such as "jobs.batch".
std::string ResourceName(lifecycle::api::Kind kind);

absl::Status NotFoundError(const lifecycle::api::Key& key);
// 404 for a path the server does not serve, such as the status of a ConfigMap.
absl::Status NoSuchResourceError();
absl::Status AlreadyExistsError(const lifecycle::api::Key& key);
absl::Status ConflictError(const lifecycle::api::Key& key, absl::string_view why);
// 409 Conflict for a stale resourceVersion.
absl::Status ModifiedError(const lifecycle::api::Key& key);
absl::Status InvalidError(const lifecycle::api::Key& key, absl::string_view why);
// 403 from an admission plugin.
absl::Status ForbiddenError(const lifecycle::api::Key& key, absl::string_view why);
absl::Status BadRequestError(absl::string_view why);
// Converts a webhook's denial to an API error. A status that already is one is returned unchanged.
absl::Status WebhookRefusal(const absl::Status& refusal);
// 500 without a reason.
absl::Status PlainServerError(absl::string_view message);

}  // namespace sim

#endif  // SIM_APISERVER_API_ERRORS_H_
