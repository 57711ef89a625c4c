// Reports failed requests as Warning Events, and words them for the status.
//
// A cluster policy, missing RBAC permission, exhausted quota or third-party webhook can reject a
// write until an administrator intervenes. The Event shows users the server's message, which would
// otherwise appear only in the manager's log.
//
// See: report-a-refusal, report-a-refused-plan, job-cleanup-set.

#ifndef LIFECYCLE_DISPATCH_REFUSAL_H_
#define LIFECYCLE_DISPATCH_REFUSAL_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/reconcile.h"

namespace lifecycle::dispatch {

// Emits a Warning Event with `reason` for the object `about`. `refusal` must carry an
// api::ApiError.
void ReportRefusal(const absl::Status& refusal, absl::string_view reason, const api::Key& about,
                   api::Client& client);

// Emits a Warning Event for `resource` if the pass failed on a request, or on what it read.
// Returns `ended` unchanged.
api::PassResult ReportRefusal(api::PassResult ended, const api::Key& resource, api::Client& client);

// Returns the message for a pass that `error` has ended, if a retry is likely to meet it again.
// Returns nullopt for a Job's create, which has its own condition, and if the status of `resource`
// is what cannot be written.
std::optional<std::string> LastingCauseOf(const absl::Status& error, const api::Key& resource);

// If `error` is the refusal of a request for a plan, a chunk or an approval, emits a Warning Event
// and returns the message for the status (report-a-refused-plan).
std::optional<std::string> ReportRefusedPlan(const absl::Status& error, const api::Key& resource,
                                             api::Client& client);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_REFUSAL_H_
