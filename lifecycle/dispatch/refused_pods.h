// Computes the condition that reports a running Job's Pod not matching the admission snapshot.
//
// The condition is informational. The claim stays active, and its outcome is decided when the Job
// finishes.
//
// See: wait-for-a-running-job, follow-the-job-to-its-end,
// docs/lifecycle/objects.md#pod-intent-webhook.

#ifndef LIFECYCLE_DISPATCH_REFUSED_PODS_H_
#define LIFECYCLE_DISPATCH_REFUSED_PODS_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/dispatch/conditions.h"

namespace lifecycle::dispatch {

// The condition reason for a mismatched Pod.
inline constexpr char kPodRefused[] = "PodRefused";
// Returns the condition message for a result of RefusedPodsToShow; empty if `refused` is false.
absl::string_view RefusedPodsMessage(bool refused);

// Returns whether `job` has a mismatched Pod, or nullopt if `conditions` is up to date or the Pods
// cannot be listed. The next pass checks again.
std::optional<bool> RefusedPodsToShow(api::Client& client, const api::ActiveOperation& claim,
                                      const api::Job& job, const Conditions& conditions);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_REFUSED_PODS_H_
