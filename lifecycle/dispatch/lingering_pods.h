// Computes the condition that reports a Pod still running after its deadline.
//
// The controller may wait for such a Pod indefinitely, because only a user can confirm that its
// node is permanently lost. The condition is informational.
//
// See: report-a-lingering-pod, waiting-says-why.

#ifndef LIFECYCLE_DISPATCH_LINGERING_PODS_H_
#define LIFECYCLE_DISPATCH_LINGERING_PODS_H_

#include <optional>
#include <string>

#include "lifecycle/api/client.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/evidence.h"

namespace lifecycle::dispatch {

// The condition reason for a lingering Pod.
inline constexpr char kPodNotStopped[] = "PodNotStopped";

// Returns the condition's new message, an empty string to clear the report, or nullopt if
// `conditions` is up to date or the Pods cannot be listed. `overdue` means that the run's deadline
// has passed but it may still be writing.
std::optional<std::string> LingeringPodsToShow(api::Client& client, const JobIdentity& job,
                                               bool overdue, const Conditions& conditions);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_LINGERING_PODS_H_
