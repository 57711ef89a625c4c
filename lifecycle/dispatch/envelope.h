// Takes and checks admission snapshots, which record the objects that affect a Job's Pods.
//
// Admission plugins modify a Pod based on its ServiceAccount, LimitRanges, RuntimeClass and
// PriorityClass. A snapshot (the Pod admission envelope) records the name, UID and version of each
// when the Job is built. The controller does not read them again; the webhook rejects the Pod if
// any has changed.
//
// See: store-the-snapshot, docs/lifecycle/objects.md#admission-snapshot,
// docs/lifecycle/objects.md#pod-intent-webhook.

#ifndef LIFECYCLE_DISPATCH_ENVELOPE_H_
#define LIFECYCLE_DISPATCH_ENVELOPE_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/client.h"

namespace lifecycle::api {
class ActiveOperation;
class AdmissionSnapshot;
class Job;
class PodSpec;
}  // namespace lifecycle::api

namespace lifecycle::dispatch {

// Reads the objects that affect the Pods of `job` and returns their snapshot.
// Errors: NotFound if a required object is missing; FailedPrecondition for too many LimitRanges or
// several default PriorityClasses; any other API error.
absl::StatusOr<api::AdmissionSnapshot> ResolveSnapshot(const api::Job& job,
                                                       const api::ActiveOperation& claim,
                                                       api::Client& client);

// Returns OK if the objects that affect the Pods of `job` still match `snapshot`.
// Errors: NotFound if a required object is missing; FailedPrecondition for any other change.
absl::Status CheckSnapshotCurrent(const api::AdmissionSnapshot& snapshot, const api::Job& job,
                                  const api::DirectReader& reader);

// Returns whether `pod` equals `pod_template`, which must come from a stored Job, except for the
// assigned node and the values that the API server adds according to `snapshot`. Fields that this
// release does not know are compared too.
bool IsWithin(const api::AdmissionSnapshot& snapshot, const api::PodSpec& pod_template,
              const api::PodSpec& pod);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_ENVELOPE_H_
