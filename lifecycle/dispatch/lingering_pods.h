// Telling people of a Pod that does not stop although its time is over.
//
// Its run is waited for, and may be so for ever: that a node is gone for good only a person can
// know. Nothing is decided by this.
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

// The reason of the condition that says so.
inline constexpr char kPodNotStopped[] = "PodNotStopped";

// Returns the message that the condition has to have now, empty where no Pod of `job` stays, and
// nullopt where it says that already. `overdue`: the run may still write, and was to have ended by
// its own clock. A list that fails says nothing.
std::optional<std::string> LingeringPodsToShow(api::Client& client, const JobIdentity& job,
                                               bool overdue, const Conditions& conditions);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_LINGERING_PODS_H_
