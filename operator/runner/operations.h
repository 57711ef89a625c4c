// Performs the operation of one Job.
//
// See: lifecycle/rules/operation.h.

#ifndef OPERATOR_RUNNER_OPERATIONS_H_
#define OPERATOR_RUNNER_OPERATIONS_H_

#include "absl/functional/function_ref.h"
#include "lifecycle/api/frame.pb.h"
#include "operator/runner/settings.h"

namespace ptah_runner {

// Records the result to report if the process ends before the next call.
using SaveFrame = absl::FunctionRef<void(const api::FramePayload&)>;

// Performs the operation and saves its result. An Apply first saves an unknown outcome.
void Perform(const Settings& settings, SaveFrame save);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_OPERATIONS_H_
