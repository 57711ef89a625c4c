// Builds the runner's result frame and termination summary.
//
// See: name-the-opened-database, lifecycle/api/frame.h.

#ifndef OPERATOR_RUNNER_REPORT_H_
#define OPERATOR_RUNNER_REPORT_H_

#include <string>

#include "absl/status/status.h"
#include "lifecycle/api/frame.pb.h"
#include "operator/runner/settings.h"

namespace ptah_runner {

// Returns an error with the frame's `error.code`. The message may be copied into a resource's
// status, so it must contain no SQL, rows or credentials.
absl::Status Failure(absl::string_view code, absl::string_view message);

// Returns a frame that identifies the operation.
api::FramePayload NewFrame(const Settings& settings);

// Returns `frame` with the error and the child's exit code for `result`. An Apply that fails before
// `mutationStarted` is reported as not started.
api::FramePayload WithResult(api::FramePayload frame, const absl::Status& result);

// Returns the termination message of a migration's Apply.
std::string SummaryOf(const api::FramePayload& frame);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_REPORT_H_
