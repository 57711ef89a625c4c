// Computes the condition that says why a claim has no working Pod: its Job is rejected, or the Pod
// cannot start, has lost its node, or does not match the admission snapshot.
//
// The condition is informational. The claim stays active, and its outcome is decided when the Job
// finishes. Until then the kubelet keeps trying, so a Pod starts once its missing Secret exists.
//
// See: report-a-refusal, wait-for-a-running-job, follow-the-job-to-its-end,
// docs/lifecycle/objects.md#pod-intent-webhook.

#ifndef LIFECYCLE_DISPATCH_POD_TROUBLE_H_
#define LIFECYCLE_DISPATCH_POD_TROUBLE_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/dispatch/conditions.h"

namespace lifecycle::dispatch {

// The condition reasons for a rejected Job, a mismatched Pod, a Pod that cannot start, and one
// whose node has stopped reporting.
inline constexpr char kJobRejected[] = "JobRejected";
inline constexpr char kPodRefused[] = "PodRefused";
inline constexpr char kPodNotStarted[] = "PodNotStarted";
inline constexpr char kNodeNotReady[] = "NodeNotReady";

struct PodTrouble {
  std::string reason = {};
  std::string message = {};  // Empty if there is no trouble, or it has ended.
};

// Returns the trouble that `conditions` show.
PodTrouble ShownPodTrouble(const Conditions& conditions);

// Returns the trouble of a claim whose Job the API server has rejected with `refusal`, or nullopt
// if `conditions` is up to date. `refusal` must carry an api::ApiError.
std::optional<PodTrouble> RejectionToShow(const absl::Status& refusal,
                                          const Conditions& conditions);

// Returns the trouble of the Pod of `job`, or nullopt if `conditions` is up to date or the Pods
// cannot be listed. The next pass checks again.
std::optional<PodTrouble> PodTroubleToShow(api::Client& client, const api::ActiveOperation& claim,
                                           const api::Job& job, const Conditions& conditions);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_POD_TROUBLE_H_
