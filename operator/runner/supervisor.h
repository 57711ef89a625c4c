// Runs the operation in a child process, so that the deadlines hold even if libpq blocks.
//
// See: start-nothing-late, end-the-run-in-time, leave-time-for-the-frame.

#ifndef OPERATOR_RUNNER_SUPERVISOR_H_
#define OPERATOR_RUNNER_SUPERVISOR_H_

#include "lifecycle/api/frame.pb.h"
#include "operator/runner/settings.h"

namespace ptah_runner {

// Returns the frame to report, which describes any error. The child gets SIGTERM at the execution
// deadline or when this process does, and SIGKILL after two thirds of the grace period. Leaves
// SIGTERM blocked, so that the caller can still write the frame.
api::FramePayload Supervise(const Settings& settings);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_SUPERVISOR_H_
